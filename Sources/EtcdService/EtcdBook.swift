import AdminProtocol
import MailValues

/// What a node stores about the cluster's etcd.
struct EtcdBook: Sendable, Equatable, Codable {
    /// A generation further ahead of the clock is ignored, so that a bad member cannot use up the numbers.
    static let leadLongest = Duration.seconds(86_400)

    /// The cluster and this node's id. The book of another membership is discarded.
    var membership: String
    var role = CoordinatorRole.client
    /// Tells one etcd from the next: the microsecond in which it was founded, or 0. The highest replaces all others.
    var generation: Int64 = 0
    /// On the founder, until etcd has answered: when its first member may start, in milliseconds of the wall clock.
    var startsAt: Int64?
    /// Of the other members, by node id.
    var cards: [String: EtcdCard] = [:]

    /// The other members that clients can use.
    var voters: [EtcdCard] {
        cards.sorted { $0.key < $1.key }.map(\.value).filter { $0.mayVote && $0.generation == generation }
    }

    /// Without what changes often and is soon told again.
    var durable: Self {
        var book = self
        for node in cards.keys {
            book.cards[node]?.problem = nil
            book.cards[node]?.isFounding = false
        }
        return book
    }

    mutating func take(_ card: EtcdCard, from node: String, wallTime: Timestamp) {
        cards[node] = card
        if card.generation > generation, card.generation / 1000 < (wallTime + Self.leadLongest).milliseconds {
            enter(card.generation)
        }
        // A founder that was restored from a snapshot must not found the same etcd again.
        if card.generation == generation, card.mayVote { startsAt = nil }
    }

    /// Replaces any etcd with an empty one on this node. `salt` separates two founders of the same millisecond.
    mutating func found(after wait: Duration, wallTime: Timestamp, salt: Int64) {
        enter(max(generation + 1, wallTime.milliseconds * 1000 + salt))
        (role, startsAt) = (.joining, (wallTime + wait).milliseconds)
    }

    private mutating func enter(_ new: Int64) {
        (generation, startsAt) = (new, nil)
        role = role == .voter || role == .joining ? .joining : .client
    }
}

/// Decides which node founds the first etcd.
///
/// A candidate first announces its intent, and then asks all members again. Of two candidates at least one sees the other's
/// announcement, so only one founds.
enum Founding: Equatable {
    case wait, announce, found

    /// - Parameters:
    ///   - own: The card that this node sent in the round.
    ///   - answers: Of all other members; nil if one did not answer.
    init(node: String, own: EtcdCard, answers: [String: EtcdCard?]) {
        let mayFound =
            own.role == .joining && own.generation == 0
            && answers.allSatisfy { other, card in
                card.map { $0.generation == 0 && ($0.role != .joining || other > node) } ?? false
            }
        let isAlone = own.isFounding && !answers.values.contains { $0?.isFounding == true }
        self = !mayFound ? .wait : isAlone ? .found : .announce
    }
}
