import MailValues
import QueueEngine

/// The completions of one batch, grouped so that each lane is woken once.
struct Completions {
    /// A struct, because an array of tuples is destroyed by slow generic code.
    private struct Told {
        let completion: StoreCompletion
        let result: Result<Void, StoreError>
        /// Only kept so that another thread than the writer frees it.
        let written: Inbox.Commit.Payload?
    }

    private var lanes: [(lane: any Lane, told: [Told])] = []
    private let answerer = Answerer()

    mutating func add(
        _ lane: any Lane, _ completion: @escaping StoreCompletion, _ result: Result<Void, StoreError>,
        freeing written: Inbox.Commit.Payload? = nil
    ) {
        let told = Told(completion: completion, result: result, written: written)
        // A node has a handful of lanes: looking through them beats hashing.
        for index in lanes.indices where lanes[index].lane === lane {
            lanes[index].told.append(told)
            return
        }
        lanes.append((lane, [told]))
    }

    mutating func deliver() {
        let lanes = exchange(&lanes, with: [])
        guard !lanes.isEmpty else { return }
        // An event loop needs one wake-up for all its completions.
        answerer.run(steps: lanes.reduce(0) { $0 + ($1.lane is StoreThreadLane ? $1.told.count : 1) }) {
            for (lane, told) in lanes {
                lane.run { for each in told { each.completion(each.result) } }
            }
        }
    }

    /// Returns when each lane has got its completions.
    mutating func close() {
        deliver()
        answerer.close()
    }
}
