package import FilterValues

/// What all checks see of one message.
package struct MessageView: Sendable {
    package init(_ octets: MessageOctets) {}
}
