import DNSRecords
import MailValues

package struct DKIMResult: Sendable, Equatable {
    package var outcome: Outcome
    /// The signing domain. It is only a claim unless the signature passes.
    package var domain: String?
    package var selector: String?
    /// The first eight letters of the signature, to tell several apart (RFC 6008 §4).
    package var signatureStart: String?
    /// The key is marked as a test (`t=y`).
    package var isTesting = false
    /// Octets after the length in `l=`. Anybody may have added them (RFC 6376 §8.2).
    package var unsignedBodyOctets = 0
}

/// Verifies the DKIM signatures of one message concurrently.
struct DKIMCheck: Sendable {
    /// Signatures that are verified, from the top. RFC 6376 §6.1 allows a limit.
    static let signaturesMost = 10

    private let message: MessageContent
    private let fields: [ArraySlice<UInt8>]
    private let signatures: [Result<MessageSignature, Outcome>]

    init(_ message: MessageContent, now: Timestamp) {
        self.message = message
        fields = message.fields("dkim-signature")
        signatures = fields.prefix(Self.signaturesMost).map { field in
            Result { () throws(Outcome) in try MessageSignature(dkim: field, now: now) }
        }
    }

    var bodyRequests: [BodyHasher.Request] { signatures.compactMap { try? $0.get().bodyRequest } }

    /// One result per signature in the order of the header, and one for all signatures over the limit.
    func results(_ hashes: [BodyHasher.Request: BodyHasher.Hash], _ dns: Lookups) async -> [DKIMResult] {
        guard !fields.isEmpty else {
            return [DKIMResult(outcome: Outcome(.absent, "the message is not signed"))]
        }
        let results = await withTaskGroup(of: (Int, DKIMResult).self) { group in
            for index in signatures.indices { group.addTask { (index, await result(index, hashes, dns)) } }
            var finished: [(Int, DKIMResult)] = []
            for await result in group { finished.append(result) }
            return finished.sorted { $0.0 < $1.0 }.map { $0.1 }
        }
        guard fields.count > signatures.count else { return results }
        let reason = "only the first \(Self.signaturesMost) of \(fields.count) signatures were checked"
        return results + [DKIMResult(outcome: Outcome(.policy, reason))]
    }

    private func result(
        _ index: Int, _ hashes: [BodyHasher.Request: BodyHasher.Hash], _ dns: Lookups
    ) async -> DKIMResult {
        let tags = (try? signatures[index].get().field.tags) ?? SignatureField.tags(of: fields[index])
        var result = DKIMResult(
            outcome: Outcome(.pass, "the signature is valid"), domain: tags["d"].flatMap(DNSName.fromTag),
            selector: tags["s"].flatMap(DNSName.fromTag),
            signatureStart: tags.base64("b").map { Base64.encode($0.prefix(6))[...].text })
        do {
            (result.isTesting, result.unsignedBodyOctets) = try await signatures[index].get().verify(
                message, hashes, dns)
        } catch {
            result.outcome = error
        }
        if result.isTesting { result.outcome = Outcome(.pass, "the signature is valid, with a test key") }
        if result.unsignedBodyOctets > 0 {
            result.outcome = Outcome(
                .policy, "the last \(result.unsignedBodyOctets) bytes of the body are not signed")
        }
        return result
    }
}
