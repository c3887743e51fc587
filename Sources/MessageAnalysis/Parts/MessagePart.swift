/// One MIME part.
package struct MessagePart: Sendable {
    package enum Role: Sendable {
        case multipart
        /// An enclosed message. The next part is its top part.
        case message
        /// Text that is shown as the body.
        case body
        /// An attachment or an inline image.
        case file
    }

    package var role: Role
    /// The declared media type in lower case, or the default.
    package var type: String
    /// The declared transfer encoding in lower case.
    package var encoding: String?
    package var fileName: String?
    /// The index of the multipart or enclosed message around this part.
    package var parent: Int?
    /// The part belongs to an enclosed message.
    package var isEnclosed = false
    /// Decoded; 0 for a multipart.
    package var sizeOctets = 0
    /// What the first octets of a file show; nil if they match no known format.
    package var format: FileFormat?
    /// The header of an enclosed message; empty for other roles.
    package var fields: [MessageField] = []

    package var isFile: Bool { role == .file }
    /// In lower case, without the dot.
    package var fileExtension: String? { nil }
}
