package import FilterValues
import MailValues
import ReplicatedFacts
import Synchronization

/// Sends small records to all other living members, at most once. A slow member does not delay the others.
package final class Broadcast: Sendable {
    /// For each member. Further records are dropped until it has caught up.
    static let backlogOctetsMost = 8 << 20
    private static let batchOctets = CallLimits.octetsLongest / 2
    private static let timeout = Duration.seconds(2)

    private let name: String
    private let cluster: any ClusterAccess
    /// A member has an entry while a task sends to it.
    private let backlogs = Mutex<[NodeID: [[UInt8]]]>([:])

    package init(_ name: String, cluster: any ClusterAccess) {
        self.name = name
        self.cluster = cluster
    }

    /// Sets the function that gets the records of other members. They are untrusted input.
    package func receive(with handler: @escaping @Sendable ([[UInt8]]) -> Void) {
        cluster.answer(name) { batch, _ in
            handler(Self.records(in: batch))
            return []
        }
    }

    package func send(_ records: [[UInt8]]) {
        guard !records.isEmpty else { return }
        let (own, batches) = (cluster.ownMember.id, Self.batches(of: records))
        for member in cluster.members where member.isAlive && member.id != own {
            let isIdle = backlogs.withLock { backlogs in
                let waiting = backlogs[member.id]
                if (waiting ?? []).reduce(0, { $0 + $1.count }) < Self.backlogOctetsMost {
                    backlogs[member.id, default: []] += batches
                }
                return waiting == nil
            }
            if isIdle { Task { await drain(to: member.id) } }
        }
    }

    private func drain(to member: NodeID) async {
        while let batch = nextBatch(for: member) {
            _ = try? await cluster.call(name, on: member, batch, timeout: Self.timeout)
        }
    }

    private func nextBatch(for member: NodeID) -> [UInt8]? {
        backlogs.withLock { backlogs in
            guard backlogs[member]?.isEmpty != false else { return backlogs[member]?.removeFirst() }
            backlogs[member] = nil
            return nil
        }
    }

    static func batches(of records: [[UInt8]]) -> [[UInt8]] {
        var writers = [FieldWriter()]
        for record in records {
            if writers[writers.count - 1].octets.count >= batchOctets { writers.append(FieldWriter()) }
            writers[writers.count - 1].element(1, record)
        }
        return writers.map(\.octets)
    }

    static func records(in batch: [UInt8]) -> [[UInt8]] {
        var reader = FieldReader(batch)
        var records: [[UInt8]] = []
        while case (_, .bytes(let record))? = reader.next() { records.append(Array(record)) }
        return records
    }
}
