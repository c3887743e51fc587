package import MailValues

/// A damaged place in a store.
package struct StoreFinding: Error, Sendable, Hashable {
    package var file: String
    package var detail: String
    /// The message that they belong to, where that is known.
    package var id: QueueID?
    /// False if the limits or rights of this process have prevented the check. `detail` then has the remedy.
    package private(set) var isDamage = true

    package init(file: String, detail: String, id: QueueID? = nil) {
        self.file = file
        self.detail = detail
        self.id = id
    }

    package init(file: String, error: any Error) {
        let remedy = (error as? FileContent.Failure)?.remedy
        self.init(file: file, detail: "\(error)" + (remedy.map { "; \($0)" } ?? ""))
        isDamage = remedy == nil
    }
}

extension StoreFinding: CustomStringConvertible {
    package var description: String {
        id.map { "\(file): \(detail) (message \($0))" } ?? "\(file): \(detail)"
    }
}
