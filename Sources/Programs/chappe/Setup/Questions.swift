/// Takes a value from its option, or else asks for it on a terminal, or else uses its default.
struct Questions {
    private struct InputEnded: Error, CustomStringConvertible {
        let description = "the input ended; nothing was changed"
    }

    static let triesMost = 3

    let screen: Screen

    /// Asks again if `question` refuses a typed answer, so that a typing error does not lose the earlier answers.
    func retrying<Value>(unless isGiven: Bool, _ question: () throws -> Value) throws -> Value {
        for _ in 1..<Self.triesMost where screen.isInteractive && !isGiven {
            do { return try question() } catch let error where !(error is InputEnded) {
                screen.warn(Complaint(any: error).message)
            }
        }
        return try question()
    }

    /// The answer `none` declines a default.
    func optional(_ given: String?, _ question: String, default usual: String? = nil) throws -> String? {
        let answer = try given ?? ask("\(question) [\(usual ?? "none")]: ") ?? usual
        return answer == "none" ? nil : answer
    }

    func required(
        _ given: String?, _ option: String, _ question: String, default usual: String? = nil
    ) throws -> String {
        guard let answer = try given ?? ask(question + (usual.map { " [\($0)]: " } ?? ": ")) ?? usual else {
            throw Complaint("\(option) is missing (\(question))", .usage)
        }
        return answer
    }

    /// - Parameter option: nil if the list may be empty.
    func list(_ given: [String], _ option: String?, _ question: String) throws -> [String] {
        let joined = given.isEmpty ? nil : given.joined(separator: ",")
        let text = try option.map { try required(joined, $0, question) } ?? optional(joined, question) ?? ""
        let words = text.split { $0 == "," || $0 == ";" || $0.isWhitespace }.map(String.init)
        if let option, words.isEmpty { throw Complaint("\(option) is empty", .usage) }
        return words
    }

    private func ask(_ prompt: String) throws -> String? {
        guard screen.isInteractive else { return nil }
        guard let line = screen.answer(to: prompt) else { throw InputEnded() }
        let words = line.split(whereSeparator: \.isWhitespace)
        return words.isEmpty ? nil : words.joined(separator: " ")
    }
}
