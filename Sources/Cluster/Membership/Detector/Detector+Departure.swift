internal import Cryptography
import MailValues

/// A member signs that it has left, because it cannot repeat that for those that were away. One member that has heard it
/// can then convince all others.
extension Detector {
    mutating func signDeparture(with key: Ed25519PrivateKey) {
        departureSignature = key.sign(departureText(incarnation))
    }

    /// Whether the claim is a validly signed departure, and this node lacks the claim or its signature.
    func isNewSignedDeparture(_ claim: Claim, known: Claim) -> Bool {
        guard let signature = claim.signature, claim.state == .left,
            claim.outweighs(known) || known.lacksSignature(of: claim)
        else { return false }
        return Ed25519.verify(signature, of: departureText(claim.incarnation), by: claim.node)
    }

    /// A frame's header says that its sender has left, but only a claim has the signature.
    mutating func takeSignature(of claim: Claim, _ place: Int) {
        guard claim.signature != nil, members[place].claim.lacksSignature(of: claim) else { return }
        members[place].claim.signature = claim.signature
        rumours.add(told(members[place]))
    }

    /// The signature covers the whole incarnation, because the leaver's refutation number can still rise.
    private func departureText(_ incarnation: UInt64) -> [UInt8] {
        var text = SignedText(.departure)
        text.add(cluster.octets)
        text.add(incarnation)
        return text.octets
    }
}

extension Claim {
    /// Whether this is an unsigned claim of the same departure.
    fileprivate func lacksSignature(of departure: Claim) -> Bool {
        state == .left && incarnation == departure.incarnation && signature == nil
    }
}
