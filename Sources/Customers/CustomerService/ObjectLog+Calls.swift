import ClusterInterface
import CustomerObjects
import FoundationEssentials
package import MailValues
import QueueEngine
import Synchronization

/// The calls between members. Each body is a JSON object, and then entries or records with the octet 1 before each.
extension ObjectLog {
    enum Call: String, CaseIterable {
        /// Asks what a promise would answer, and changes nothing.
        case survey = "customers/survey"
        case takeOver = "customers/take-over"
        case promise = "customers/promise"
        case push = "customers/append"
        case pull = "customers/log"
        case copy = "customers/copy"
    }

    struct Request: Codable {
        var term: LogPosition.Term?
        /// The term is in the register.
        var isAppointed: Bool?
        /// The entries follow this position. In a copy, it is the position that the first page had.
        var after: LogPosition?
        var mustCopy: Bool?
        /// The writer's last position.
        var head: LogPosition?
        var offset: Int?
    }

    struct Answer: Codable {
        var head: LogPosition
        var promised = LogPosition.Term()
        var isAccepted = true
        /// The offset of the next page of a copy.
        var next: Int?
        var mayBeOld: Bool?
        /// Its store cannot write. Only in the answer to a push.
        var isSick: Bool?
        var unseenTerms: [LogStore.UnseenTerm]?
        var appointedSince: LogPosition.Term?
        /// Whether each of its members is alive, by id. Only in a survey.
        var members: [String: Bool]?

        init(_ store: LogStore, isAccepted: Bool = true) {
            (head, promised, self.isAccepted) = (store.state.head, store.state.promised, isAccepted)
        }
    }

    private typealias Parts = [ArraySlice<UInt8>]

    // MARK: Asking

    func call(
        _ call: Call, on member: NodeID, _ request: Request, _ parts: [[UInt8]] = []
    ) async throws -> (Answer, [ArraySlice<UInt8>]) {
        let octets = try await cluster.call(
            call.rawValue, on: member, try Self.body(request, parts), timeout: Self.timeout)
        return try Self.read(octets)
    }

    /// Calls all members, and this node too.
    func ask(_ call: Call, _ request: Request) async -> [NodeID: Result<Answer?, CallFailure>] {
        let results = await cluster.call(
            call.rawValue, onEach: cluster.members.map(\.id), (try? Self.body(request, [])) ?? [],
            timeout: Self.timeout)
        return results.mapValues { $0.map { try? Self.read($0).0 } }
    }

    /// Fetches what a delegate has and this node lacks. Other members are not asked, because they could invent objects.
    package func fetch(from member: NodeID) async throws {
        guard isDelegate(member) else { return }
        while true {  // ends: at the other member's last change
            let start = head
            let (answer, parts) = try await call(.pull, on: member, Request(after: start))
            guard answer.head > head else { return }
            guard answer.isAccepted, !parts.isEmpty else { return try await copy(from: member) }
            _ = try await inTurn { try await Self.append(parts, after: start, to: &$0) }
        }
    }

    /// Fetches changes if the writer cannot continue this log. Returns whether it has tried.
    @discardableResult
    package func fetchIfAsked() async -> Bool {
        guard let source = state.withLock({ $0.source.take() }) else { return false }
        try? await fetch(from: source)
        state.withLock { $0.source = nil }
        return true
    }

    private func copy(from member: NodeID) async throws {
        var (request, records) = (Request(offset: 0), [ObjectRecord]())
        while request.offset != nil {
            let (answer, parts) = try await call(.copy, on: member, request)
            let page = parts.compactMap { ObjectRecord(octets: Array($0)) }
            guard answer.isAccepted, page.count == parts.count else {
                throw CallFailure("the copy was interrupted")
            }
            records += page
            request = Request(after: answer.head, offset: answer.next)
        }
        guard let position = request.after else { return }
        try await inTurn { [records] store in
            if position > store.state.head { try await store.replace(with: records, at: position) }
        }
    }

    // MARK: Answering

    func answerCalls() {
        for call in Call.allCases {
            cluster.answer(call.rawValue) { [weak self] octets, caller async throws(CallFailure) in
                do {
                    let (request, parts): (Request, Parts) = try Self.read(octets)
                    guard let (answer, more) = try await self?.answer(call, request, parts, from: caller.id)
                    else {
                        throw CallFailure("it is stopping")
                    }
                    return try Self.body(answer, more)
                } catch { throw CallFailure("\(error)") }
            }
        }
    }

    private func answer(
        _ call: Call, _ request: Request, _ parts: Parts, from member: NodeID
    ) async throws -> (Answer, [[UInt8]])? {
        switch call {
        case .survey:
            var answer = report(stored)
            answer.isAccepted = claim(in: request, of: member) != nil
            answer.members = Dictionary(cluster.members.map { ($0.id.hex, $0.isAlive) }) { $1 }
            return (answer, [])
        case .takeOver:
            let hasBegun = await takeOver(from: member)
            return (Answer(stored, isAccepted: hasBegun), [])
        case .promise:
            // If the disk hangs, the next writer would wait for its timeout.
            if let refusal = stored.store.deliveryRefusal, refusal != .full { throw refusal }
            return try await inTurn { [self] in (try await promise(request, to: member, &$0), []) }
        case .push:
            // A store that is only short of space still takes these changes.
            if case let store = stored.store, !store.isCertain || store.deliveryRefusal ?? .full != .full {
                var answer = Answer(stored, isAccepted: false)
                answer.isSick = true
                return (answer, [])
            }
            return try await inTurn { [self] store in
                guard let claim = claim(in: request, of: member), claim.term >= store.state.promised else {
                    return (Answer(store, isAccepted: false), [])
                }
                if store.state.lastWriter != claim {
                    try await store.change { $0.follow(claim, isAppointed: request.isAppointed == true) }
                }
                if request.mustCopy == true, request.after == store.state.head {
                    state.withLock { $0.source = member }
                }
                try await Self.append(parts, after: request.after, to: &store)
                if store.state.head == request.head { try await trust(&store) }
                return (Answer(store), [])
            }
        case .pull:
            return await reading { store in
                let entries = store.entries(after: request.after ?? LogPosition())
                return (Answer(store, isAccepted: entries != nil), entries ?? [])
            }
        case .copy: return await reading { [self] in page(request, for: member, $0) }
        }
    }

    /// Nil if the member may not write in the request's term.
    private func claim(in request: Request, of member: NodeID) -> WriterTerm? {
        guard let term = request.term else { return nil }
        let mayWrite = delegation.map {
            $0.number == term.order
                && (request.isAppointed == true ? isDelegate(member) : $0.writer == member)
        }
        return mayWrite ?? (member == cluster.ownMember.id) ? WriterTerm(term, member) : nil
    }

    private func promise(
        _ request: Request, to member: NodeID, _ store: inout LogStore
    ) async throws -> Answer {
        let (named, isAppointed) = (delegation?.named ?? [], request.isAppointed == true)
        guard let claim = claim(in: request, of: member), claim.term > store.state.promised else {
            return Answer(store, isAccepted: false)
        }
        try await store.change { state in
            state.follow(claim, isAppointed: isAppointed)
            if !isAppointed { state.expect(.init(order: claim.term.order, delegates: named.map(\.hex))) }
        }
        var answer = report(store)
        // A named writer cannot tell where an appointed one has left its changes. This makes it wait for all members.
        if !isAppointed, store.state.followsAppointment { answer.mayBeOld = true }
        return answer
    }

    private func report(_ store: LogStore) -> Answer {
        var answer = Answer(store)
        (answer.mayBeOld, answer.unseenTerms) = (mayBeOld(store), store.state.unseenTerms)
        answer.appointedSince = store.state.appointedSince
        return answer
    }

    private func page(_ request: Request, for member: NodeID, _ store: LogStore) -> (Answer, [[UInt8]]) {
        var answer = Answer(store)
        let kept = state.withLock { $0.copies.removeValue(forKey: member) }
        let copy = request.after == nil ? (head: store.state.head, records: directory.allRecords) : kept
        guard let copy, request.after ?? copy.head == copy.head, let offset = request.offset,
            (0...copy.records.count).contains(offset)
        else { return (Answer(store, isAccepted: false), []) }
        var (page, size) = ([[UInt8]](), 0)
        for record in copy.records[offset...] {
            size += record.octets.count + 1
            guard page.isEmpty || size <= ObjectRecord.octetsLongest else { break }
            page.append(record.octets)
        }
        answer.head = copy.head
        if offset + page.count < copy.records.count {
            answer.next = offset + page.count
            state.withLock { $0.copies[member] = copy }
        }
        return (answer, page)
    }

    /// Does nothing if the log has moved on meanwhile.
    private static func append(
        _ parts: Parts, after position: LogPosition?, to store: inout LogStore
    ) async throws {
        guard position == store.state.head else { return }
        var last = store.state.head
        let entries = try parts.map { part in
            guard let entry = LogEntry(octets: part), entry.position.number == last.number + 1,
                entry.position > last
            else { throw CallFailure("a change cannot be read") }
            last = entry.position
            return entry
        }
        try await store.append(entries)
    }

    private static func body(_ head: some Encodable, _ parts: [[UInt8]]) throws -> [UInt8] {
        parts.reduce(into: Array(try JSONEncoder().encode(head))) { $0 += [1] + $1 }
    }

    private static func read<Head: Decodable>(_ octets: [UInt8]) throws -> (Head, Parts) {
        let parts = octets.split(separator: 1, omittingEmptySubsequences: false)
        return (try JSONDecoder().decode(Head.self, from: Data(parts[0])), Array(parts.dropFirst()))
    }
}
