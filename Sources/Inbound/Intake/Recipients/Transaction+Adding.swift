import MailValues
import QueueEngine
import RoutingPolicy
import SMTPProtocol

extension Transaction {
    /// Recipients of one message after aliases. Each subaddress of a large alias would add all its targets again.
    static let recipientsMost = 5_000
    /// Aliases on all paths together. The envelope stores each of them, and each delivery attempt reads it.
    static let aliasStepsMost = 25_000
    /// Sequences of owners in one transaction. The message is stored for each of them.
    static let sequencesMost = 500
    /// What the messages of one transaction may need in the store, if it has several sequences of owners.
    static let storedOctetsMost = 1 << 30

    /// Paths with other owners are not merged, because one owner's quarantine would then hold the other's copy.
    struct Reader: Hashable {
        let target: Mailbox
        let owners: [MailOwner]
        let isStopped: Bool

        init(_ path: RecipientPath, isStopped: Bool) {
            (target, owners, self.isStopped) = (path.target.folded, path.owners, isStopped)
        }
    }

    static func fitsStore(sizeOctets: Int, sequences: Int) -> Bool {
        sequences < 2 || sizeOctets <= storedOctetsMost / sequences
    }

    /// False if the paths need another transaction. Those of the first address always fit.
    mutating func reserve(_ paths: [RecipientPath], hasTenants: Bool) -> Bool {
        guard recipients.count + paths.count > 1 else { return true }
        let isPlain = paths.count == 1 && paths[0].steps.count == 1
        guard isPlain || hasRoom(forTargets: paths) else { return false }
        guard hasTenants else { return true }
        if sequences.isEmpty { sequences = Set(self.paths.map(\.owners)) }
        let new = Set(paths.map(\.owners)).subtracting(sequences)
        let count = sequences.count + new.count
        let fits =
            count <= Self.sequencesMost
            && Self.fitsStore(sizeOctets: Int(clamping: mail.declaredSize ?? 0), sequences: count)
        guard fits || new.isEmpty || recipients.isEmpty else { return false }
        sequences.formUnion(new)
        return true
    }

    private func hasRoom(forTargets paths: [RecipientPath]) -> Bool {
        guard recipients.count + paths.count <= Self.recipientsMost else { return false }
        let earlier = recipients.lazy.flatMap { $0.approach?.aliases ?? [] }
        let new = paths.lazy.flatMap { $0.steps.dropLast() }
        return earlier.isEmpty
            || earlier.count + new.count <= Self.aliasStepsMost
                && earlier.sizeOctets + new.sizeOctets <= Resolution.pathOctetsMost
    }

    /// Each target of an alias becomes a recipient of its own (RFC 3461 §5.2.7).
    mutating func add(_ command: RecipientCommand, _ acceptance: Acceptance) {
        right = acceptance.right ?? right
        if acceptance.needsTransactional { needsTransactional = true }
        if let shared = acceptance.provisional {
            (provisional, sender, readers) = (shared, sender ?? .provider, nil)
        }
        for (tenant, count) in acceptance.counts { counts[tenant, default: 0] += count }
        var (notify, original) = (command.notify, command.originalRecipient)
        if !acceptance.steps.isEmpty {
            if steps.count < Resolution.stepsMost { steps += acceptance.steps }
            if acceptance.stepsCrossOwners || acceptance.paths[0].owners.count > 1 { stepsCrossOwners = true }
            // So that reports and `explain` show the name that the sender wrote.
            if original == nil, command.mailbox.isASCII, acceptance.right != .rewrittenSender {
                original = "rfc822;\(command.mailbox)"
            }
        }
        if !steps.isEmpty { indexReaders() }
        for (index, var path) in acceptance.paths.enumerated() {
            path.sender = sender
            let stop = acceptance.stops[index]
            guard add(path, stop: stop, notify: notify, original: original) else { continue }
            // The sender has asked for one report of success, so only one target sends it.
            if stop == nil, notify?.contains(.success) == true, let others = notify?.subtracting(.success) {
                notify = others.isEmpty ? .never : others
            }
        }
    }

    /// From now on, a target that is a recipient already is not added again.
    mutating func indexReaders() {
        guard readers == nil else { return }
        let all = recipients.indices.map { (Reader(recipients[$0].path, isStopped: stops[$0] != nil), $0) }
        readers = Dictionary(all) { first, _ in first }
    }

    /// - Returns: whether the target is a new recipient.
    @discardableResult
    mutating func add(
        _ path: RecipientPath, stop: PathStop? = nil, notify: DSNNotify? = nil, original: String? = nil
    ) -> Bool {
        if readers != nil {
            let reader = Reader(path, isStopped: stop != nil)
            if let index = readers?[reader] {
                otherNames[index, default: []].insert(path.written)
                return false
            }
            readers?[reader] = recipients.count
            if !path.target.isASCII { needsUTF8 = true }
        }
        if let stop { stops[recipients.count] = stop }
        recipients.append(Recipient(path, notify: notify, originalRecipient: original))
        return true
    }
}
