/// A fact that this node wants to publish, already encoded.
package struct FactUpdate: Sendable, Equatable {
    package var key: FactKey
    package var value: [UInt8]
    /// Zero or less withdraws the fact.
    package var lifetime: Duration

    package init(_ key: FactKey, _ value: [UInt8], lifetime: Duration) {
        self.key = key
        self.value = value
        self.lifetime = lifetime
    }
}
