extension BinaryInteger {
    /// The number with its words, such as `1 message waits` or `2 messages wait`.
    ///
    /// - Parameter plural: By default, the singular with an `s`.
    package func counted(_ singular: String, _ plural: String? = nil) -> String {
        "\(self) \(self == 1 ? singular : plural ?? singular + "s")"
    }
}
