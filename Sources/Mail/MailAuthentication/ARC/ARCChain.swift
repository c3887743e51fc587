import MailValues
import MessageFormat

/// The ARC sets of a message, with a valid structure (RFC 8617 §5.2, steps 1 to 3).
struct ARCChain: Sendable {
    /// RFC 8617 §4.2.1.
    static let setsMost = 50

    let newestSignature: MessageSignature
    /// The value of the newest ARC-Authentication-Results, without its instance tag.
    let newestResults: String
    /// Each seal, oldest first, with the number of octets of `sealed` that come before it.
    private var seals: [(field: SignatureField, offset: Int)] = []
    /// All fields in the form and order in which they are sealed (RFC 8617 §5.1.1).
    private(set) var sealed: [UInt8] = []

    init(_ message: MessageContent, now: Timestamp) throws(Outcome) {
        let results = try Self.ordered(message.fields("arc-authentication-results"))
        let signatures = try Self.ordered(message.fields("arc-message-signature"))
        let sealFields = try Self.ordered(message.fields("arc-seal"))
        guard results.count == sealFields.count, signatures.count == sealFields.count,
            let signature = signatures.last, let newest = results.last
        else { throw Outcome(.fail, "an ARC set is incomplete") }
        newestSignature = try MessageSignature(SignatureField(signature), now: now)
        newestResults = unfolded(newest.drop { $0 != 0x3B }.dropFirst())[...].text
        guard !newestSignature.signedNames.contains("arc-seal") else { throw SignatureField.invalid("h") }
        for (index, field) in sealFields.enumerated() {
            let seal = try SignatureField(field)
            guard seal.tags["h"] == nil else { throw SignatureField.invalid("h") }  // RFC 8617 §4.1.3
            guard seal.tags["cv"]?.lowercased() == (index == 0 ? "none" : "pass") else {
                throw Outcome(.fail, "seal \(index + 1) does not confirm the chain before it")
            }
            append(results[index])
            append(signatures[index])
            seals.append((seal, sealed.count))
            append(field)
        }
    }

    /// RFC 8617 §5.2, steps 4 and 6. The newest seal comes first, so that a forged chain costs one lookup.
    func verify(
        _ message: MessageContent, _ hashes: [BodyHasher.Request: BodyHasher.Hash], _ dns: Lookups
    ) async throws(Outcome) {
        for (seal, offset) in seals.reversed() {
            let signed = Array(sealed[..<offset]) + Canonicalization.relaxed.field(seal.unsigned)
            _ = try await DKIMKey.verifying(seal, over: signed, dns)
        }
        let (_, unsignedOctets) = try await newestSignature.verify(message, hashes, dns)
        guard unsignedOctets == 0 else { throw Outcome(.fail, "the end of the body is not signed") }
    }

    /// The `i=` tag, or 0 if it is missing or invalid.
    static func instance(_ tags: TagList) -> Int { tags.rawValues["i"]?.trimmed.decimal ?? 0 }

    private mutating func append(_ field: ArraySlice<UInt8>) {
        sealed += Canonicalization.relaxed.field(field)
        sealed += [0x0D, 0x0A]
    }

    private static func ordered(_ fields: [ArraySlice<UInt8>]) throws(Outcome) -> [ArraySlice<UInt8>] {
        guard fields.count <= setsMost else {
            throw Outcome(.fail, "there are more than \(setsMost) ARC sets")
        }
        let numbered = fields.map { (instance(SignatureField.tags(of: $0)), $0) }.sorted { $0.0 < $1.0 }
        guard numbered.map({ $0.0 - 1 }).elementsEqual(fields.indices) else {
            throw Outcome(.fail, "an ARC set is missing or repeated")
        }
        return numbered.map { $0.1 }
    }
}
