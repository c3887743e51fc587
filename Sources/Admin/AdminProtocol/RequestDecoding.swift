/// A missing request field gets its default, so that older clients keep working. Fields without a default are
/// required.
extension KeyedDecodingContainer {
    func value<Value: Decodable>(_ key: Key, or absent: Value) throws -> Value {
        try decodeIfPresent(Value.self, forKey: key) ?? absent
    }
}
