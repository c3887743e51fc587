/// What members tell each other about the statements that they hold.
package struct StatementMessage: Hashable, Sendable {
    /// What the sender holds of a kind between two ids, both among them.
    package struct Part: Hashable, Sendable {
        package var kind: Statement.Kind
        package var range: ClosedRange<UInt64>
        package var held: Held

        package init(_ kind: Statement.Kind, _ range: ClosedRange<UInt64>, _ held: Held) {
            self.kind = kind
            self.range = range
            self.held = held
        }
    }

    package enum Held: Hashable, Sendable {
        /// Who has another sum there answers with more of it.
        case sum(UInt64)
        /// Who holds more sends it. `asks`: and tells what it holds where it holds less.
        case ids([UInt64], asks: Bool)
    }

    package var parts: [Part]
    package var statements: [Statement]
    /// Empty unless the orders among the statements are an `OrderBatch`.
    var batchSignature: [UInt8] = []

    package init(parts: [Part] = [], statements: [Statement] = []) {
        self.parts = parts
        self.statements = statements
    }

    package init(_ batch: OrderBatch) {
        self.init(statements: batch.orders.map(Statement.order))
        batchSignature = batch.signature
    }

    var batch: OrderBatch {
        OrderBatch(
            statements.compactMap { if case .order(let order) = $0 { order } else { nil } },
            signature: batchSignature)
    }

    var isEmpty: Bool { parts.isEmpty && statements.isEmpty }

    /// What one message may hold; ours hold less (`StatementSettings`).
    static let partsLongest = 256
    static let idsLongest = 8_192
    static let statementsLongest = 4_096
}

/// How members compare their statements.
package struct StatementSettings: Sendable, Equatable {
    /// What two hold differently for so long is compared in full: until then it may be on its way as a fact.
    package var patience: Duration = .seconds(2)
    /// Between two comparisons with one member while this node catches up.
    package var catchUpInterval: Duration = .milliseconds(200)
    /// As long as comparing with a member brings nothing, it is done at ever longer intervals, up to this.
    package var patienceLongest: Duration = .seconds(30)
    /// Ids that are listed one by one; of more only sums are told, each of one part of so many.
    package var idsListed = 64
    package var fanOut = 16
    /// Parts of one message.
    package var partsMost = 64
    /// About how many octets of statements one message brings.
    package var statementsOctets = 256 * 1024
    /// What one member may make us send: so much at once, and then so much in a second.
    package var allowanceOctets = 512 * 1024
    package var allowanceOctetsPerSecond = 128 * 1024
    /// Statements that prove nothing in one message before the rest is left unread: each costs us up to half a millisecond.
    package var refusalsMost = 8

    package init() {}
}
