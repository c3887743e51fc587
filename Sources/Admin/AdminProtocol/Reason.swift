/// Validates an operator's reason: not empty, of bounded length, on one line.
package enum Reason {
    package static func checked(_ reason: String) throws(AdminProblem) -> String {
        let words = reason.split(whereSeparator: \.isWhitespace).joined(separator: " ")
        guard !words.isEmpty else {
            throw AdminProblem(
                .badRequest, "a reason is missing",
                advice: "add --reason \"…\"; it is recorded in the event log")
        }
        guard words.utf8.count <= AdminAPI.reasonOctets else {
            throw AdminProblem(.badRequest, "the reason is longer than \(AdminAPI.reasonOctets) bytes")
        }
        guard !words.unicodeScalars.contains(where: { $0.value < 0x20 || $0.value == 0x7F }) else {
            throw AdminProblem(.badRequest, "the reason contains control characters")
        }
        return words
    }
}
