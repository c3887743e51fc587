import AdminProtocol
import ClusterInterface
import ClusterSharing
import CustomerObjects
import CustomerService
import HostSystem
import MailValues
import Services
import Synchronization
import Timers

extension ErasureService {
    private struct Preview: Codable {
        let subject: ErasureSubject
        let author: ChangeAuthor
    }

    private static let (previewCall, stateCall) = ("erasures/preview", "erasures/state")
    /// A member that needs longer answers that it is not done.
    private static let patience = Duration.seconds(20)
    private static let callTimeout = Duration.seconds(30)
    private static let objectsNamedMost = 20

    var operations: [AdminOperation] {
        [
            Routes.eraseAddress.answerBody { request, caller in
                guard request.address != nil else { throw AdminProblem(.badRequest, "`address` is missing") }
                return try await self.erase(request, by: caller)
            },
            Routes.eraseTenant.answerBody { request, caller in
                guard request.address == nil else {
                    throw AdminProblem(.badRequest, "`address` belongs to erasures/address")
                }
                return try await self.erase(request, by: caller)
            },
            Routes.erasures.answer {
                await self.report(Self.stateCall, self.node.customers.service.log.head, for: $0.caller)
            },
        ]
    }

    func answerCalls() {
        context.cluster.answer(Self.previewCall, to: Preview.self) { [self] preview in
            var member = ErasureReport.Member()
            member.messages =
                try await preview.author.tenant == nil ? count(preview) : countWithinShare(preview)
            return member
        }
        context.cluster.answer(Self.stateCall, to: LogPosition.self) { [self] position in
            let log = node.customers.service.log
            await log.wait(for: position)
            var member = ErasureReport.Member()
            member.isDone = await progress.wait(atMost: Self.patience) { log.head >= position && self.isDone }
            member.remaining = state.withLock { $0.remaining }
            return member
        }
    }

    private func count(_ preview: Preview) async throws -> Int {
        try await withTaskExecutorPreference(DiskExecutor.shared) {
            try messages(under: erasures(in: preview)).count
        }
    }

    /// A dry run reads the whole queue, and no limit of a tenant counts it.
    private func countWithinShare(_ preview: Preview) async throws -> Int {
        try await previews.run { [self] in
            let start = ContinuousClock.now
            guard state.withLock({ $0.previewTime.rest(at: start) }) == .zero else {
                return .failure(CallFailure("too many dry runs; try again later"))
            }
            defer { state.withLock { $0.previewTime.add(from: start, to: .now) } }
            do { return .success(try await count(preview)) } catch { return .failure(error) }
        }.get()
    }

    private func erasures(in preview: Preview) throws -> Erasures {
        let subject = try preview.subject.checked(for: preview.author, in: node.customers.directory)
        return Erasures([Erasure(subject, key: "preview", at: context.clock())], in: node.customers.directory)
    }

    private func erase(_ request: ErasureRequest, by caller: Caller) async throws -> ErasureReport {
        let subject = ErasureSubject(address: request.address, tenant: request.tenant)
        let preview = Preview(subject: subject, author: ChangeAuthor(caller))
        let planned = try erasures(in: preview)
        var answer: ErasureReport
        if request.dryRun == true {
            answer = await report(Self.previewCall, preview, for: caller)
        } else {
            let position = try await node.customers.service.order(
                subject, by: caller, reason: Reason.checked(request.reason ?? ""))
            answer = await report(Self.stateCall, position, for: caller)
        }
        answer.objects = await withTaskExecutorPreference(DiskExecutor.shared) {
            objects(under: planned, of: caller.tenant?.name)
        }
        let shared = "the mail and history that the tenant shares with another owner"
        if caller.tenant != nil {
            answer.warning = "the log of changes stays, as do \(shared); ask the provider to erase those"
        } else if request.tenant != nil {
            answer.warning = "\(shared) stay; to erase those, erase each address for all owners"
        }
        return answer
    }

    private func report(
        _ call: String, _ request: some Encodable & Sendable, for caller: Caller
    ) async -> ErasureReport {
        let all = await context.cluster.askAll(
            call, request, for: ErasureReport.Member.self, timeout: Self.callTimeout)
        var report = ErasureReport()
        report.unanswered = all.unanswered
        for (name, var member) in all.answers {
            if caller.tenant != nil { member.remaining = [:] }
            report.members[name] = member
        }
        return report
    }

    private func objects(under erasures: Erasures, of tenant: String?) -> [String] {
        guard let time = erasures.latest else { return [] }
        let directory = node.customers.directory
        let records = ObjectKind.allCases.flatMap {
            tenant == nil ? directory.records(of: $0) : directory.records(of: $0, tenant: tenant)
        }
        let naming = records.filter {
            erasures.masking($0, at: time) != $0.octets
        }
        return Array(naming.map { "\($0.key.kind) \($0.name)" }.sorted().prefix(Self.objectsNamedMost))
    }
}
