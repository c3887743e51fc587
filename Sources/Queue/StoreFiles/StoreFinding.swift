package import MailValues

/// A damaged place in a store.
package struct StoreFinding: Error, Sendable, Hashable {
    package var file: String
    package var detail: String
    /// The message that they belong to, where that is known.
    package var id: QueueID?
    /// The file could not be checked, because the process is out of file descriptors or memory.
    package private(set) var isShortage = false

    package init(file: String, detail: String, id: QueueID? = nil) {
        self.file = file
        self.detail = detail
        self.id = id
    }

    package init(file: String, error: any Error) {
        self.init(file: file, detail: "\(error)")
        isShortage = (error as? FileContent.Failure)?.isShortage == true
    }
}

extension StoreFinding: CustomStringConvertible {
    package var description: String {
        id.map { "\(file): \(detail) (message \($0))" } ?? "\(file): \(detail)"
    }
}
