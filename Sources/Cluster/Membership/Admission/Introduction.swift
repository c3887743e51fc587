package import MailValues

/// Where a member's links are reached.
package struct LinkContact: Hashable, Sendable {
    package var address: IPAddress
    package var controlPort: UInt16
    package var bulkPort: UInt16

    package init(address: IPAddress, controlPort: UInt16, bulkPort: UInt16) {
        self.address = address
        self.controlPort = controlPort
        self.bulkPort = bulkPort
    }

    /// As it stands under a signature.
    var octets: [UInt8] {
        [controlPort, bulkPort].flatMap { [UInt8($0 >> 8), UInt8(truncatingIfNeeded: $0)] } + address.octets
    }

    init?(octets: [UInt8]) {
        guard octets.count > 4, let address = IPAddress(octets: octets[4...]) else { return nil }
        func port(_ place: Int) -> UInt16 { UInt16(bigEndian: octets[place...place + 1]) }
        self.init(address: address, controlPort: port(0), bulkPort: port(2))
    }
}

/// A member's current link key and address.
///
/// The member signs the key. The address needs no signature, because each connection checks the key.
package struct Introduction: Hashable, Sendable {
    package var link: LinkCertificate
    package var contact: LinkContact?

    package var node: NodeID { link.node }

    package init(link: LinkCertificate, contact: LinkContact?) {
        self.link = link
        self.contact = contact
    }
}

/// Of each member the newest introduction, and whose link a key is.
package struct MemberDirectory: Sendable {
    package private(set) var keys: LinkKeyRing
    private var contacts: [NodeID: LinkContact] = [:]

    package init(cluster: ClusterID) { keys = LinkKeyRing(cluster: cluster) }

    /// Returns false if nothing has changed or the signature is invalid.
    package mutating func take(_ introduction: Introduction) -> Bool {
        let node = introduction.node
        let held = keys.newest(of: node)
        if introduction.link != held {
            guard keys.take(introduction.link) else { return false }
            contacts[node] = introduction.contact ?? contacts[node]
            return true
        }
        guard let contact = introduction.contact, contact != contacts[node] else { return false }
        contacts[node] = contact
        return true
    }

    package mutating func forget(_ node: NodeID) {
        keys.forget(node)
        contacts[node] = nil
    }

    /// The key before the newest is good no longer: everybody has the newest.
    package mutating func confirmed(_ node: NodeID) { keys.confirmed(node) }

    package func introduction(of node: NodeID) -> Introduction? {
        keys.newest(of: node).map { Introduction(link: $0, contact: contacts[node]) }
    }
}
