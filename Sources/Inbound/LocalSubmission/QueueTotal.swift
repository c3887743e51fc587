/// The last line of `mailq`, in the words of Postfix. Monitoring checks such as check_mailq read it.
package struct QueueTotal: Sendable, CustomStringConvertible {
    private var messages = 0
    private var octets = 0

    package init() {}

    package mutating func add(messageOctets: Int) {
        (messages, octets) = (messages + 1, octets + messageOctets)
    }

    /// - Parameter summary: the output of `chappe queue summary --by state -o json`.
    package init?(summary: String) {
        let words = summary.split { !$0.isLetter && !$0.isNumber }.drop { $0 != "total" }
        func number(_ key: Substring) -> Int? {
            words.drop { $0 != key }.dropFirst().first.flatMap { Int($0) }
        }
        guard let messages = number("messages"), let octets = number("octets") else { return nil }
        self.messages = messages
        self.octets = octets
    }

    package var description: String {
        guard messages > 0 else { return "Mail queue is empty" }
        return "-- \(octets / 1024) Kbytes in \(messages) Request\(messages == 1 ? "" : "s")."
    }
}
