import Cryptography
package import DNSRecords
package import MailValues
package import MessageFormat

/// Adds our ARC set to a message (RFC 8617 §5.1).
///
/// It validates the chain of the message as it arrived, whoever sealed it, and seals the message as it leaves.
package struct ARCSealer: Sendable {
    private static let fieldNames = ["arc-authentication-results", "arc-message-signature", "arc-seal"]

    private let arrived: [[ArraySlice<UInt8>]]
    private let instance: Int
    private let hasEnded: Bool
    /// The earlier sets as our seal covers them. Empty if they are not valid (RFC 8617 §5.1.2).
    private var chain: [UInt8] = []
    /// Why the earlier sets are not valid.
    package private(set) var failure: String?

    /// To set a deadline, cancel the task. The chain then fails, as after any DNS error (RFC 8617 §5.2.1).
    package init(validating message: MessageContent, resolver: any DNSResolver, now: Timestamp) async {
        arrived = Self.fieldNames.map(message.fields)
        let tags = arrived.map { $0.map(SignatureField.tags) }
        let newest = tags.joined().map(ARCChain.instance).max()
        instance = min(newest ?? 0, ARCChain.setsMost) + 1
        hasEnded = tags[2].contains { ARCChain.instance($0) == newest && $0["cv"]?.lowercased() == "fail" }
        guard newest != nil, obstacle(in: message) == nil else { return }
        do {
            let earlier = try ARCChain(message, now: now)
            let hashes = await message.bodyHashes([earlier.newestSignature.bodyRequest])
            try await earlier.verify(message, hashes, Lookups(resolver: resolver))
            chain = earlier.sealed
        } catch {
            failure = error.reason
        }
    }

    /// Why the message cannot be sealed; nil if it can.
    package func obstacle(in message: MessageContent) -> String? {
        if hasEnded { return "an earlier seal has cv=fail" }
        if instance > ARCChain.setsMost { return "the message has \(ARCChain.setsMost) ARC sets" }
        if message.fields("from").isEmpty { return "the message has no From field" }
        return Self.fieldNames.map(message.fields) == arrived ? nil : "a milter has changed the ARC fields"
    }

    /// The three fields, from the top. Nil if the body cannot be read, the key fails, or the task is cancelled.
    ///
    /// - Parameter results: our Authentication-Results field.
    package func fields(
        for message: MessageContent, results: AddedField, key: DKIMSigningKey, now: Timestamp
    ) async -> [AddedField]? {
        let signatures = await DKIMSigner.fields(for: message, keys: [key], now: now, arcInstance: instance)
        guard let signature = signatures?.first else { return nil }
        let status = failure != nil ? "fail" : chain.isEmpty ? "none" : "pass"
        let report = report(results, status: status)
        let value = """
            i=\(instance); a=\(key.key.algorithm.rawValue)-sha256; cv=\(status); t=\(max(0, now.milliseconds / 1000));
            d=\(key.domain); s=\(key.selector);
            b=
            """
        // RFC 8617 §5.1.1
        let own = [report, signature, AddedField("ARC-Seal", value)].map {
            Canonicalization.relaxed.field($0.octets.dropLast(2))
        }
        guard let seal = key.foldedSignature(of: chain + own.joined(separator: [0x0D, 0x0A])) else {
            return nil
        }
        return [AddedField("ARC-Seal", value + seal), signature, report]
    }

    /// RFC 8617 §4.1.1. Our own field has a result for ARC only if the sealer is trusted.
    private func report(_ results: AddedField, status: String) -> AddedField {
        let value = results.octets.drop { $0 != 0x3A }.dropFirst().dropLast(2).filter { $0 != 0x0D }
        let others = String(decoding: value, as: UTF8.self).split(separator: ";").filter {
            !$0.hasPrefix("\n arc=")
        }
        return AddedField(
            "ARC-Authentication-Results", "i=\(instance);\(others.joined(separator: ";"));\narc=\(status)")
    }
}
