/// Why a whole request is refused. Nothing of it is queued.
package struct RequestError: Error, Sendable, Equatable, CustomStringConvertible {
    /// The HTTP status.
    package let status: Int
    package let description: String

    package init(_ status: Int, _ description: String) {
        self.status = status
        self.description = description
    }
}
