import AdminProtocol
import ClusterInterface
import Dispatch
import FilterValues
import Membership
import Synchronization

/// Adds or removes many entries with few requests.
struct EntryChange {
    typealias Results = [String: Result<OrderAnswer, Complaint>]

    /// The orders of one request. Base64 and JSON need the rest of its size.
    static let batchOctetsMost = AdminAPI.requestOctets / 2
    /// At least the size of an order without its texts and its signature.
    private static let framingOctets = 80
    /// In a cluster, the command signs one batch while the node and the other members verify earlier ones.
    private static let concurrentRequestsMost = 4

    /// A full table refuses each further entry, and thousands of single requests would take minutes.
    private static let refusalsInRowMost = 100

    private final class Progress: Sendable {
        let results = Mutex<Results>([:])
        /// Each further request would fail in the same way.
        let obstacle = Mutex<Complaint?>(nil)
        let refusalsInRow = Mutex(0)
    }

    let sender: OrderSender
    let table: OrderedTable
    let isLifted: Bool
    let reason: String
    let lifetime: Span?
    private let progress = Progress()

    /// Returns a result for each text.
    func apply(to texts: [String]) -> Results {
        let places = DispatchSemaphore(value: sender.keyHolder == nil ? 1 : Self.concurrentRequestsMost)
        let finished = DispatchGroup()
        for batch in batches(of: texts) {
            places.wait()
            // Unlike the global queue, a queue of its own gets a thread while the others wait for the node.
            DispatchQueue(label: "entries").async(group: finished) {
                send(batch)
                places.signal()
            }
        }
        finished.wait()
        return progress.results.withLock { $0 }
    }

    private func batches(of texts: [String]) -> [[String]] {
        let signed = sender.keyHolder.map {
            $0.signer.signatureOctets + reason.utf8.count + Operator.name.utf8.count
        }
        var (batches, room) = ([[String]](), 0)
        for text in texts {
            let octets = Self.framingOctets + (signed ?? 0) + text.utf8.count
            if octets > room {
                batches.append([])
                room = Self.batchOctetsMost
            }
            batches[batches.count - 1].append(text)
            room -= octets
        }
        return batches
    }

    /// If the node refuses the batch, or is of version 0.2.0 and reads only its first entry, the rest goes one by one.
    private func send(_ batch: [String]) {
        var result = request(batch)
        var count = batch.count == 1 ? 1 : 0
        if case .success(var answer) = result {
            count = max(1, answer.count.take() ?? 1)
            result = .success(answer)
        }
        progress.results.withLock { for text in batch.prefix(count) { $0[text] = result } }
        for text in batch.dropFirst(count) { send([text]) }
    }

    private func request(_ batch: [String]) -> Result<OrderAnswer, Complaint> {
        if let complaint = progress.obstacle.withLock({ $0 }) { return .failure(complaint) }
        do {
            let answer = try sender.entries(
                batch, in: table, isLifted: isLifted, reason: reason, lifetime: lifetime)
            progress.refusalsInRow.withLock { $0 = 0 }
            return .success(answer)
        } catch {
            let complaint = Complaint(any: error)
            let refusals = progress.refusalsInRow.withLock {
                $0 += 1
                return $0
            }
            if complaint.outcome == .unreachable || refusals >= Self.refusalsInRowMost {
                progress.obstacle.withLock { $0 = complaint }
            }
            return .failure(complaint)
        }
    }
}
