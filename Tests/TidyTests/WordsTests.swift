import Testing

/// No person reads the name of an enum case, and what is interpolated into a text without words of its own shows it.
@Suite("Words")
struct WordsTests {
    /// Declarations such as `package enum DNSError: Error, Sendable {`, and what they conform to.
    private static let errors: [(path: String, name: String, conformances: String)] =
        Checkout.files(in: "Sources", suffixes: [".swift"]).filter { path in
            [": Error", ", Error", "  Error", ".Error"].contains {
                !Checkout.lines(of: path, containing: $0).isEmpty
            }
        }.flatMap { path in
            Checkout.text(path).matches(
                of:
                    /(?m)^ *(?:package |private |fileprivate |final )*(?:enum|struct|class) (\w+): ([^{]*\bError\b[^{]*)\{/
            ).map { (path, String($0.output.1), String($0.output.2)) }
        }

    @Test("every error describes itself in words")
    func errorsHaveWords() {
        #expect(Self.errors.count > 20)
        for (path, name, conformances) in Self.errors where !conformances.contains("CustomStringConvertible")
        {
            let folder = Checkout.sources(of: Checkout.target(of: path))
            let isExtended = Checkout.files(in: folder, suffixes: [".swift"]).contains { file in
                Checkout.lines(of: file, containing: "CustomStringConvertible").matches(
                    of: /(?m)^extension ([\w.]+): [^{]*CustomStringConvertible/
                )
                .contains {
                    $0.output.1.split(separator: ".").last.map(String.init) == name
                }
            }
            #expect(
                isExtended, "\(path): \(name) needs a `description`, or people read the names of its cases")
        }
    }
}
