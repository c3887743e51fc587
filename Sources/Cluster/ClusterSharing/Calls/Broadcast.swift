package import ClusterInterface
import MailValues
import ReplicatedFacts
import Synchronization

/// A call that carries small records to all other members, at most once.
package final class Broadcast: Sendable {
    /// Adds a record to a batch. Two batches in a row must form one batch.
    package typealias Framing = @Sendable (_ record: [UInt8], _ batch: inout [UInt8]) -> Void

    /// For each member. Further records are dropped until it has caught up.
    static let backlogOctetsMost = 8 << 20
    package static let batchOctets = CallLimits.octetsLongest / 2
    static let (attemptsMost, busyPause) = (100, Duration.milliseconds(100))

    private let name: String
    private let cluster: any ClusterAccess
    private let timeout: Duration
    private let framing: Framing?
    /// A member has an entry while a task sends to it.
    private let backlogs = Mutex<[NodeID: (batches: [[UInt8]], octets: Int)]>([:])

    /// - Parameter framing: replaces the usual one. The owner then answers the call itself.
    package init(
        _ name: String, cluster: any ClusterAccess, timeout: Duration = .seconds(2), framing: Framing? = nil
    ) {
        (self.name, self.cluster, self.timeout, self.framing) = (name, cluster, timeout, framing)
    }

    /// Sets the function that gets the records of other members. They are untrusted input.
    ///
    /// - Parameter isQuick: The handler needs microseconds for a record and takes only short locks. It then gets small
    ///   batches on the transport's thread, which saves two context switches. A slow one would delay failure detection.
    package func receive(isQuick: Bool = false, with handler: @escaping @Sendable ([[UInt8]]) -> Void) {
        let answer: ClusterAccess.Handler = { batch, _ in
            handler(Self.records(in: batch))
            return []
        }
        if isQuick, let cluster = cluster as? SharedCluster {
            cluster.answerQuickly(name, with: answer)
        } else {
            cluster.answer(name, with: answer)
        }
    }

    /// Returns at once. A slow member does not delay the others.
    package func send(_ records: [[UInt8]]) {
        if !records.isEmpty { send(records, to: cluster.livingOthers) }
    }

    /// Sends only to this node's successor, so that the records outlive this node until `send` gets them.
    package func backUp(_ records: [[UInt8]]) {
        guard !records.isEmpty, let member = cluster.ownMember.id.successor(among: cluster.livingOthers)
        else { return }
        send(records, to: [member])
    }

    private func send(_ records: [[UInt8]], to members: [NodeID]) {
        guard !members.isEmpty else { return }
        let batches = Self.batches(of: records, framing: framing)
        let octets = batches.reduce(0) { $0 + $1.count }
        for member in members {
            let isIdle = backlogs.withLock { backlogs in
                let isIdle = backlogs[member] == nil
                if backlogs[member, default: ([], 0)].octets < Self.backlogOctetsMost {
                    backlogs[member, default: ([], 0)].batches += batches
                    backlogs[member]?.octets += octets
                }
                return isIdle
            }
            if isIdle { Task { await drain(to: member) } }
        }
    }

    /// Returns the names of the members that have not confirmed all records.
    package func sendAndWait(_ records: [[UInt8]]) async -> [String] {
        let others = cluster.otherMembers
        var confirming = Set(others.map(\.id))
        for batch in Self.batches(of: records, framing: framing) {
            let answers = await cluster.call(name, onEach: confirming, batch, timeout: timeout)
            for case (let member, .failure) in answers { confirming.remove(member) }
        }
        return others.filter { !confirming.contains($0.id) }.map(\.name).sorted()
    }

    private func drain(to member: NodeID) async {
        while var rest = takeBacklog(of: member)?[...] {
            while var batch = rest.popFirst() {
                while let next = rest.first, batch.count + next.count <= Self.batchOctets {
                    batch += rest.removeFirst()
                }
                await call(member, with: batch)
            }
        }
    }

    /// A call that is refused as busy has not run, so it may be repeated.
    func call(_ member: NodeID, with batch: [UInt8], pause: Duration = busyPause) async {
        for _ in 0..<Self.attemptsMost {
            do throws(CallFailure) {
                _ = try await cluster.call(name, on: member, batch, timeout: timeout)
                return
            } catch {
                guard error == .busy else { return }
                try? await Task.sleep(for: pause)
            }
        }
    }

    private func takeBacklog(of member: NodeID) -> [[UInt8]]? {
        backlogs.withLock { backlogs in
            guard let batches = backlogs.removeValue(forKey: member)?.batches, !batches.isEmpty else {
                return nil
            }
            backlogs[member] = ([], 0)
            return batches
        }
    }

    static func batches(of records: [[UInt8]], framing: Framing? = nil) -> [[UInt8]] {
        var batches: [[UInt8]] = []
        for record in records {
            if batches.last?.count ?? .max >= batchOctets { batches.append([]) }
            (framing ?? appendField)(record, &batches[batches.count - 1])
        }
        return batches
    }

    private static let appendField: Framing = { record, batch in
        var writer = FieldWriter()
        writer.element(1, record)
        batch += writer.octets
    }

    static func records(in batch: [UInt8]) -> [[UInt8]] { NumberedFields(batch)?.list(1) ?? [] }
}
