package import AdminProtocol
import ClusterInterface
import ClusterSharing
package import CustomerObjects
import FoundationEssentials
import HostSystem
import MailValues
import Services
import Synchronization
import Telemetry
import Timers

/// The way of a change: from any member to the writer, into the log, and to a second member.
extension CustomerService {
    struct ChangeRequest: Codable, Sendable {
        var changes: [ObjectChange]
        /// It counts only if a delegate says so.
        var author: ChangeAuthor
        /// The writer checks it itself, so it counts from any member.
        var token: String?
        var reason: String
        /// The answer has no objects, so that it fits into a call.
        var isBulk = false
        /// If it is set, it takes the place of the only change.
        var erasure: ErasureSubject?
    }

    package struct ChangeOutcome: Codable, Sendable {
        package var object: ObjectBody?
        package var problem: AdminProblem?
    }

    struct ChangeAnswer: Codable, Sendable {
        /// One for each change.
        var outcomes: [ChangeOutcome]
        var position = LogPosition()

        init(_ request: ChangeRequest, _ problem: AdminProblem? = nil) {
            outcomes = request.changes.map { _ in ChangeOutcome(problem: problem) }
        }
    }

    static let changeCall = "customers/change"
    /// The answer is why the writer accepts no changes, or null.
    static let writerCall = "customers/writer"
    private static let confirmationTimeout = Duration.seconds(5)
    /// A request may make hundreds of keys.
    private static let forwardingTimeout = Duration.seconds(300)
    private static let changesPerCall = 500
    private static let objectsInEvent = 20

    func answerCalls() {
        context.cluster.answerCaller(Self.changeCall, to: ChangeRequest.self) { [weak self] request, member in
            await self?.write(request, from: member.id)
        }
        context.cluster.answer("customers/head", to: Bool.self) { [log] _ in log.head.number }
        context.cluster.answer(Self.writerCall, to: Bool.self) { [log] _ in
            log.isLeading
                ? log.confirmationObstacle?.description
                : log.state.withLock { $0.obstacle?.description } ?? "the writer is starting"
        }
    }

    /// Returns when the changes are safe, and in force on this node. A wrong change is refused alone.
    package func change(
        _ changes: [ObjectChange], by author: ChangeAuthor, token: String? = nil, reason: String,
        isBulk: Bool = false
    ) async -> [ChangeOutcome] {
        var outcomes: [ChangeOutcome] = []
        for batch in Self.batches(of: recognized(changes, by: author)) {
            let request = ChangeRequest(
                changes: batch, author: author, token: token, reason: reason, isBulk: isBulk)
            let answer = await forwardPatiently(request)
            await log.wait(for: answer.position)
            outcomes += answer.outcomes
        }
        return outcomes
    }

    /// The node that gets the request and the writer can have different replaced objects, so both do this.
    private func recognized(_ changes: [ObjectChange], by author: ChangeAuthor) -> [ObjectChange] {
        let replaced = log.stored.replaced
        return replaced.isEmpty ? changes : changes.map { $0.recognized(among: replaced, by: author) }
    }

    private static func batches(of changes: [ObjectChange]) -> [[ObjectChange]] {
        var (batches, size) = ([[ObjectChange]](), 0)
        for change in changes {
            let octets = change.jsonOctetsMost
            size += octets
            if batches.isEmpty || size > CallLimits.octetsLongest / 2 || batches.last?.count == changesPerCall
            {
                batches.append([])
                size = octets
            }
            batches[batches.count - 1].append(change)
        }
        return batches
    }

    /// Repeats changes while the members appoint a writer or its standbys.
    func forwardPatiently(_ request: ChangeRequest) async -> ChangeAnswer {
        let (end, firstWriter) = (ContinuousClock.now + Self.failOverPatience, livingWriter?.id)
        var answer = await forward(request)
        var open = request.changes.indices.filter { index in
            switch answer.outcomes[index].problem?.code {
            case .unavailable: true
            // Only the first answer about a token or a webhook shows its secret.
            case .unconfirmed:
                livingWriter?.id != firstWriter && ![.token, .webhook].contains(request.changes[index].kind)
            default: false
            }
        }
        while !open.isEmpty, log.expectsWriter, .now < end,
            (try? await Task.sleep(for: Self.retryPause)) != nil
        {
            var rest = request
            rest.changes = open.map { request.changes[$0] }
            let next = await forward(rest)
            // After an attempt that may have taken effect, a refusal does not mean that nothing was changed.
            for (index, outcome) in zip(open, next.outcomes)
            where outcome.problem == nil || answer.outcomes[index].problem?.code != .unconfirmed {
                answer.outcomes[index] = outcome
            }
            open = zip(open, next.outcomes).filter { $1.problem?.code == .unavailable }.map(\.0)
            answer.position = max(answer.position, next.position)
        }
        return answer
    }

    private func forward(_ request: ChangeRequest) async -> ChangeAnswer {
        let cluster = context.cluster
        if await isStandalone() {
            log.follow(nil)
            await log.lead()
            return await write(request, from: cluster.ownMember.id)
        }
        func refusal(_ code: AdminProblem.Code, _ cause: String, advice: String?) -> ChangeAnswer {
            ChangeAnswer(request, AdminProblem(code, "\(cause); nothing was changed", advice: advice))
        }
        guard !cluster.ownMember.isWitness else {
            return refusal(.refused, "a witness has no customers", advice: "use another member")
        }
        guard log.delegation != nil else {
            return refusal(
                .refused, "no member may change customers yet",
                advice: "the operator must run `chappe delegate`")
        }
        guard let writer = livingWriter else {
            return refusal(
                .unavailable, "the member that writes the changes is not reachable",
                advice: writerObstacle?.advice ?? "use another member, or see `chappe customers status`")
        }
        if writer.id == cluster.ownMember.id { return await write(request, from: writer.id) }
        guard (try? JSONEncoder().encode(request).count) ?? .max <= CallLimits.octetsLongest else {
            return ChangeAnswer(request, AdminProblem(.badRequest, "the object is too large"))
        }
        do {
            let answer: ChangeAnswer = try await forwarding.with {
                try await self.ask(writer, for: request)
            }
            guard answer.outcomes.count == request.changes.count else {
                throw CallFailure("its answer is incomplete")
            }
            return answer
        } catch let failure as CallFailure where failure.isBusy {
            return refusal(.unavailable, "the writer \(writer.name) is busy or starting", advice: "try again")
        } catch { return ChangeAnswer(request, Self.unconfirmed("\(writer.name) did not answer (\(error))")) }
    }

    /// Gives up soon after another member has become the writer, because one whose disk hangs never answers.
    private func ask(_ writer: MemberIdentity, for request: ChangeRequest) async throws -> ChangeAnswer {
        let asking = Task<ChangeAnswer, any Error> { [cluster = context.cluster] in
            try await cluster.ask(writer, Self.changeCall, request, timeout: Self.forwardingTimeout)
        }
        defer { asking.cancel() }
        var isReplaced = false
        while !isReplaced {
            isReplaced = log.writer != writer.id
            let result = await Timeout.answer(within: Self.confirmationTimeout) { await asking.result }
            if let result { return try result.get() }
            try Task.checkCancellation()
        }
        throw CallFailure("another member has become the writer")
    }

    private static func unconfirmed(_ cause: String) -> AdminProblem {
        AdminProblem(
            .unconfirmed, "\(cause), so the change may or may not take effect", advice: "repeat the request")
    }

    private func write(_ request: ChangeRequest, from member: NodeID) async -> ChangeAnswer {
        let author: ChangeAuthor
        do { author = try self.author(of: request, from: member) } catch {
            return ChangeAnswer(request, error)
        }
        await log.progress.wait(atMost: Self.confirmationTimeout / 2) { [log] in
            log.isLeading || log.writer != log.cluster.ownMember.id
        }
        if let subject = request.erasure { return await write(subject, of: request, by: author) }
        var answer = ChangeAnswer(request)
        var waiting = await withTaskExecutorPreference(DiskExecutor.shared) {
            prepare(request, by: author, &answer)
        }[...]
        while !waiting.isEmpty {
            do throws(AdminProblem) {
                let (position, outcomes) = try await append(
                    waiting.map(\.change), by: author, reason: request.reason)
                answer.position = position
                let doubt = await confirm(position)
                for var outcome in outcomes {
                    if request.isBulk { outcome.object = nil }
                    if let doubt, outcome.problem == nil { outcome = ChangeOutcome(problem: doubt) }
                    answer.outcomes[waiting.removeFirst().index] = outcome
                }
            } catch {
                while let next = waiting.popFirst() { answer.outcomes[next.index].problem = error }
            }
        }
        return answer
    }

    private func write(
        _ subject: ErasureSubject, of request: ChangeRequest, by author: ChangeAuthor
    ) async -> ChangeAnswer {
        do {
            let position = try await append(subject, by: author, reason: request.reason)
            var answer = ChangeAnswer(request, await confirm(position))
            answer.position = position
            return answer
        } catch { return ChangeAnswer(request, error) }
    }

    /// Waits for a second member. Nil if that has stored the change.
    private func confirm(_ position: LogPosition) async -> AdminProblem? {
        let isSafe = await log.progress.wait(atMost: Self.confirmationTimeout) { [log] in
            log.isConfirmed(position)
        }
        return isSafe ? nil : Self.unconfirmed("no second member has stored it in time")
    }

    /// The names of the members that run release 0.3.0.
    var olderMembers: [String] {
        let ids = log.roster?.withoutAgreement ?? []
        return context.cluster.otherMembers.filter { ids.contains($0.id) }.map(\.name)
    }

    private func author(of request: ChangeRequest, from member: NodeID) throws(AdminProblem) -> ChangeAuthor {
        if let token = request.token {
            guard let caller = directory.caller(token: token) else {
                throw AdminProblem(.forbidden, "the token is not valid")
            }
            return ChangeAuthor(caller)
        }
        guard log.delegation == nil ? member == context.cluster.ownMember.id : log.isDelegate(member) else {
            throw AdminProblem(
                .forbidden, "this node has no delegation to change customers",
                advice: "use a token or another member, or let the operator run `chappe delegate` again")
        }
        return request.author
    }

    private func prepare(
        _ request: ChangeRequest, by author: ChangeAuthor, _ answer: inout ChangeAnswer
    ) -> [(index: Int, change: PreparedChange)] {
        recognized(request.changes, by: author).enumerated().compactMap { index, change in
            do throws(AdminProblem) {
                try log.delegation?.check(change.kind, now: context.clock())
                return (index, try PreparedChange(change, by: author, in: directory))
            } catch {
                answer.outcomes[index].problem = error
                return nil
            }
        }
    }

    /// Appends one entry, and returns the outcomes of the first changes. There is at least one.
    private func append(
        _ changes: [PreparedChange], by author: ChangeAuthor, reason: String
    ) async throws(AdminProblem) -> (LogPosition, [ChangeOutcome]) {
        let configured = configured.withLock { $0 }
        let older = olderMembers
        let (position, (outcomes, records)) = try await log.append(by: author.name, reason: reason) {
            [directory] number, now in
            var draft = ChangeDraft(directory, configured, by: author, number: number, at: now)
            draft.olderMembers = older
            var outcomes: [ChangeOutcome] = []
            for change in changes {
                do throws(AdminProblem) {
                    guard let object = try draft.add(change) else { break }
                    outcomes.append(ChangeOutcome(object: object))
                } catch { outcomes.append(ChangeOutcome(problem: error)) }
            }
            return (draft.records, (outcomes, draft.records))
        }
        for start in stride(from: 0, to: records.count, by: Self.objectsInEvent) {
            var event = Event(.admin, at: context.clock())
            event.add("action", "customers")
            event.add("number", .number(Int64(position.number)))
            event.add("by", author.name)
            event.add("reason", reason)
            event.add("objects", .list(records[start...].prefix(Self.objectsInEvent).map(\.summary)))
            context.events.write(event.encoded())
        }
        return (position, outcomes)
    }
}

extension ObjectRecord {
    var summary: String { "\(isRemoval ? "remove" : "set") \(key.kind) \(tenant == nil ? name : key.name)" }
}
