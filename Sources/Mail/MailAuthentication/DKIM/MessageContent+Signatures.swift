import DNSRecords

extension MessageContent {
    /// The domain and the signed names of each DKIM-Signature field. Nothing is verified.
    package var claimedSignatures: [(domain: String, names: [String])] {
        fields("dkim-signature").map(SignatureField.tags).compactMap { tags in
            tags["d"].flatMap(DNSName.fromTag).map { ($0, tags.list("h") ?? []) }
        }
    }
}
