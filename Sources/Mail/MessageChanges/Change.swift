import MessageFormat

/// What one rule does to a message.
package struct Change: Sendable, Equatable {
    package struct Field: Sendable, Equatable {
        package let name: String
        package let value: String

        package init(name: String, value: String) { (self.name, self.value) = (name, value) }
    }

    /// The name of the rule, for the history of the message.
    package let name: String
    package var subjectTag: String?
    package var banner: Notice?
    package var disclaimer: Notice?
    /// Each replaces the fields of its name, so that a sender cannot forge it.
    package var addedFields: [Field] = []
    /// Names, or the starts of names followed by `*`.
    package var removedFields: [String] = []
    /// The node's own Received field does not name the client.
    package var hidesClient = false
    /// The change is made even if it breaks a signature that the recipient needs.
    package var breaksSignatures = false

    package init(name: String) { self.name = name }

    /// Whether an entry of `removedFields` covers the name.
    package static func pattern(_ pattern: String, matches name: String) -> Bool {
        guard pattern.hasSuffix("*") else { return pattern.utf8.equalsIgnoringCase(name.utf8) }
        return pattern.utf8.dropLast().equalsIgnoringCase(name.utf8.prefix(pattern.utf8.count - 1))
    }
}
