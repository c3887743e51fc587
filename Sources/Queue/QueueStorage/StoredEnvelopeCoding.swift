import HandoverProtocol
package import MailValues
package import QueueEngine

/// The stored encoding of envelopes, which a handover also uses.
package struct StoredEnvelopeCoding: EnvelopeCoding {
    package init() {}

    package func octets(of envelope: Envelope) -> [UInt8] {
        var envelope = envelope
        // The mark is the sender's own affair.
        envelope.offered = nil
        return WireWriter.octets(of: envelope, epoch: 0)
    }

    package func envelope(_ octets: [UInt8], id: QueueID) -> Envelope? {
        try? octets.withUnsafeBytes { try EnvelopeDecoding.envelope(id, $0).envelope }
    }
}
