import MailValues
import QueueEngine

/// Why the node refuses a message that already has an id.
enum Refusal {
    /// A header check, a campaign or the judge decided so.
    case policy(Reply)
    case store(StoreError)
    case chunksTimedOut
    case outOfMemory
    case judgeTimedOut(name: String)

    var reply: Reply {
        switch self {
        case .policy(let reply): reply
        case .store(let error): error.reply
        case .outOfMemory: Reply(452, EnhancedStatus(4, 3, 1), "Too many messages at once, try again later")
        case .chunksTimedOut: StoreError.sick(detail: "timed out").reply
        case .judgeTimedOut:
            Reply(451, EnhancedStatus(4, 3, 0), "Timed out waiting for the filter, try again later")
        }
    }

    /// What the operator needs to know in addition to the reply.
    var reason: String? {
        switch self {
        case .policy: nil
        case .store(let error): error.description
        case .outOfMemory: "unfinished messages fill `octets-in-flight`; raise that limit if this is frequent"
        case .chunksTimedOut: "timed out waiting for the store to write the body"
        case .judgeTimedOut(let name): "timed out waiting for \(name)"
        }
    }

    /// A store that could not write the message is not asked to write the refusal.
    var goesToLedger: Bool {
        switch self {
        case .policy, .judgeTimedOut: true
        case .store, .chunksTimedOut, .outOfMemory: false
        }
    }
}
