package import FilterValues
import MessageChanges

extension [ChangeRule] {
    /// A stored or delivered message without the texts that the rules add to incoming mail.
    package func removingTexts(from message: MessageOctets) -> MessageOctets {
        let changes = filter { $0.directions.contains(.incoming) }.map(\.change)
        guard !changes.isEmpty else { return message }
        return MessageOctets(
            changes.removingTexts(from: (0..<message.pieceCount).flatMap { message.piece($0) ?? [] }))
    }
}
