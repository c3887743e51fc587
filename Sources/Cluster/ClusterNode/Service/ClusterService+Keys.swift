import GossipTransport
import HandoverProtocol
import HostSystem
import MailValues
import Membership
import QueueEngine

extension ClusterService {
    /// Successive link keys alternate between two pairs of ports, so firewall rules need not change.
    private var firstPorts: BoundPorts { BoundPorts(control: settings.port, bulk: settings.port + 1) }
    private var secondPorts: BoundPorts { BoundPorts(control: settings.port + 3, bulk: settings.port + 4) }

    private func otherPorts(than control: UInt16) -> BoundPorts {
        control == firstPorts.control ? secondPorts : firstPorts
    }

    /// The ports of the current key. During a rotation, the last announcement names those of the new key.
    func ports(of pair: LinkKeyPair, _ own: Introduction?) -> BoundPorts {
        guard let own else { return firstPorts }
        let said = newestPorts(own)
        return own.link.linkKey == pair.key.octets ? said : otherPorts(than: said.control)
    }

    /// The ports of the newest key: as last announced, unless the configuration has changed.
    func newestPorts(_ own: Introduction) -> BoundPorts {
        own.contact?.controlPort == secondPorts.control ? secondPorts : firstPorts
    }

    /// Also listens with the new key. On failure, logs it and returns nil.
    func listen(
        under next: LinkKeyPair, besides current: BoundPorts, by driver: ClusterDriver
    ) async -> BoundPorts? {
        do throws(TransportError) {
            return try await driver.transport.rotate(to: next, ports: otherPorts(than: current.control))
        } catch {
            record("link-key", fields: [("failed", "\(error)")])
            return nil
        }
    }

    /// Starts a rotation of the link key. The links stay up.
    func rotate() async throws -> UInt64 {
        guard let member, let own = member.directory.introduction(of: member.me), let contact = own.contact
        else { throw NodeError("this node is in no cluster") }
        guard !member.rotation.isInProgress else {
            throw NodeError("the last key rotation is not confirmed by all members yet")
        }
        let next = try LinkKeyPair.generate()
        let current = BoundPorts(control: contact.controlPort, bulk: contact.bulkPort)
        guard let bound = await listen(under: next, besides: current, by: member.driver) else {
            let other = otherPorts(than: current.control)
            throw NodeError("the ports \(other.control) and \(other.bulk) could not be bound for the new key")
        }
        try keys.begin(next)
        let link = LinkCertificate(
            linkKey: next.key.octets, serial: own.link.serial + 1, by: member.identity,
            in: member.book.cluster)
        let introduction = Introduction(
            link: link,
            contact: LinkContact(
                address: contact.address, controlPort: bound.control, bulkPort: bound.bulk))
        if let failure = await store.introduce(introduction) {
            try keys.abandon()
            throw NodeError(
                "the new key could not be stored: \(failure); restart the node, then try again")
        }
        _ = self.member?.directory.take(introduction)
        self.member?.newestKey = next.key
        await handle(rotation: .began(serial: link.serial))
        return link.serial
    }

    func handle(rotation event: KeyRotation.Event) async {
        guard let others = member?.others else { return }
        for action in member?.rotation.handle(event, others: others) ?? [] {
            switch action {
            case .announce:
                updateDriver()
                introduce()
            case .retireOldKey: await retireOldKey()
            }
        }
    }

    private func retireOldKey() async {
        guard let member else { return }
        do throws(KeyStoreError) { try keys.finish() } catch {
            record("link-key", fields: [("failed", "\(error)")])
            return await handle(rotation: .retireFailed)
        }
        await member.driver.transport.retire()
        self.member?.directory.confirmed(member.me)
        await handle(rotation: .retired)
        record("link-key", fields: [("confirmed", "by all")])
    }
}
