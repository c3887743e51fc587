import Cryptography
import Membership

/// Encrypts a `DetourMessage` for one member, so that the member in the middle can neither read nor change it.
///
/// A sealed message is the receiver's link key, the sender's link key, and the output of AES-SIV.
struct DetourSeals {
    struct Ends: Hashable {
        let receiver: LinkKey
        let sender: LinkKey

        init(receiver: LinkKey, sender: LinkKey) { (self.receiver, self.sender) = (receiver, sender) }

        init?(of sealed: [UInt8]) {
            guard let receiver = LinkKey(octets: sealed.prefix(LinkKey.sizeOctets)),
                let sender = LinkKey(octets: sealed.dropFirst(LinkKey.sizeOctets).prefix(LinkKey.sizeOctets))
            else { return nil }
            self.init(receiver: receiver, sender: sender)
        }

        var octets: [UInt8] { receiver.octets + sender.octets }
    }

    private static let purpose = Array("chappe detour 1".utf8)

    /// Each direction has its own key, so a message cannot be sent back to its sender.
    private var ciphers: [Ends: AESSIV] = [:]

    mutating func seal(_ message: DetourMessage, for receiver: LinkKey, by own: LinkKeyPair) -> [UInt8]? {
        let ends = Ends(receiver: receiver, sender: own.key)
        return cipher(ends, own, receiver)?.seal(message.encoded).map { ends.octets + $0 }
    }

    /// Check first that the sender's key is a member's, because each key takes memory.
    mutating func open(_ sealed: [UInt8], from sender: LinkKey, by own: LinkKeyPair) -> DetourMessage? {
        cipher(Ends(receiver: own.key, sender: sender), own, sender)?
            .open(Array(sealed.dropFirst(2 * LinkKey.sizeOctets))).flatMap(DetourMessage.init(decoding:))
    }

    private mutating func cipher(_ ends: Ends, _ own: LinkKeyPair, _ other: LinkKey) -> AESSIV? {
        if ciphers[ends] == nil, let secret = X25519.sharedSecret(of: own.secret, with: other.octets) {
            let key = HMACSHA256.code(of: Self.purpose + ends.octets, key: secret)
            ciphers[ends] = AESSIV(key: key, associated: Self.purpose)
        }
        return ciphers[ends]
    }
}
