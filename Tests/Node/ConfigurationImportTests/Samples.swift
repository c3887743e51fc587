@testable import ConfigurationImport

extension SourceFile {
    init(_ text: String, path: String = "/etc/postfix/main.cf") {
        self.init(path: path, octets: Array(text.utf8))
    }
}

/// Imports a main.cf. `files` are in /etc/postfix.
func postfix(
    _ main: String, files: [String: String] = [:], storesPasswords: Bool = true
) throws(ImportError) -> ImportResult {
    let machine = PostfixMachine(
        name: "machine.example.org",
        read: { path throws(Obstacle) in
            guard let text = files[String(path.dropFirst("/etc/postfix/".count))] else {
                throw Obstacle("cannot read \(path)")
            }
            return SourceFile(text, path: path)
        }, adoptCertificate: { $0 },
        storePassword: { name, _ throws(Obstacle) in
            guard storesPasswords else { throw Obstacle("there is no directory") }
            return "secrets/\(name)"
        })
    let master = files["master.cf"].map { SourceFile($0, path: "/etc/postfix/master.cf") }
    return try PostfixImport.result(of: SourceFile(main), master: master, on: machine)
}

extension ImportResult {
    /// The lines that are in effect, joined with single spaces.
    var active: String {
        yaml.split(separator: "\n").map { String($0).trimmed }.filter { !$0.hasPrefix("#") }.joined(
            separator: " ")
    }

    /// One line for each item, and the steps.
    var report: String {
        (items.map { "\($0.state.rawValue) \($0.place.line ?? 0) \($0.setting): \($0.reason)" } + steps)
            .joined(separator: "\n")
    }
}

struct Case: Sendable, CustomStringConvertible {
    let input: String
    let files: [String: String]
    let expected: String

    init(_ input: String, _ files: [String: String] = [:], gives expected: String) {
        self.input = input
        self.files = files
        self.expected = expected
    }

    var description: String { String(input.prefix(120)) }
}

/// The message of the error that `body` throws.
func failure(_ body: () throws -> some Any) -> String {
    do { _ = try body() } catch { return "\(error)" }
    return "no error"
}
