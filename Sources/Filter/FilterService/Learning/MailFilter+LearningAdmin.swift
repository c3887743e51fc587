package import AdminProtocol
import ClusterInterface
import ClusterSharing
import FilterPolicy
import FilterValues
import HostSystem
import MailValues
package import SpamModel

/// `GET` and `POST /v1/learning`.
extension MailFilter {
    package typealias QuarantineReader = @Sendable (_ id: String, _ by: String) async -> [UInt8]?
    private typealias Found = Result<Lesson, AdminProblem>

    package func learningOperations(quarantined: @escaping QuarantineReader) -> [AdminOperation] {
        [
            Routes.lessons.answer { request in
                self.lessonList(
                    limit: request.parameter("limit").flatMap { Int($0) } ?? .max,
                    withContent: request.parameter("content") == "true")
            },
            Routes.learn.answerBody(octetsMost: LearnRequest.octetsMost) { body, caller in
                // Reading a large batch must not occupy a thread that filters mail.
                try await withTaskExecutorPreference(DiskExecutor.shared) {
                    try await self.learn(body, by: caller.recordName, quarantined: quarantined)
                }
            },
        ]
    }

    func learn(_ request: LearnRequest, by: String, quarantined: QuarantineReader) async throws -> LearnAnswer
    {
        try requireLearning()
        guard request.ids?.count ?? 0 <= Self.idsMost else {
            throw AdminProblem(.badRequest, "a request may have \(Self.idsMost) ids at most")
        }
        await learning.train()
        let (before, isSpam) = (learning.model, request.action == .spam)
        var found: [Found] = (request.messages ?? []).map { text in
            guard let octets = Base64.decode(text.utf8) else {
                return .failure(AdminProblem(.badRequest, "it is not Base64"))
            }
            return Result { () throws(AdminProblem) in try lesson(from: octets, isSpam: isSpam, by: by) }
        }
        found += await lessons(ids: request.ids ?? [], isSpam: isSpam, by: by, quarantined: quarantined)
        if request.action == .undo {
            found = found.map {
                $0.flatMap {
                    undo($0.features.identity, by: by).map(Found.success) ?? .failure(Self.notTaught)
                }
            }
            if let teacher = request.by {
                found += storedLessons.filter { $0.lesson.by == teacher }.compactMap {
                    undo($0.record.key, of: teacher, by: by).map(Found.success)
                }
            }
            try await storeLessons()
        } else {
            try await teach(found.compactMap { try? $0.get() })
        }
        await learning.train()
        let after = learning.model
        return LearnAnswer(
            found.map { result in
                switch result {
                case .failure(let problem): LearnAnswer.Item(problem: problem.description)
                case .success(let lesson):
                    LearnAnswer.Item(
                        lesson: Lesson.name(lesson.features.identity), subject: lesson.subject,
                        was: score(of: lesson, before),
                        now: score(of: lesson, after))
                }
            })
    }

    private static let notTaught = AdminProblem(
        .notFound, "there is no such lesson", advice: "see `chappe learn ls`")

    private static func notFound(_ id: String, unanswered: [String: String]) -> AdminProblem {
        guard QueueID(id) != nil, !unanswered.isEmpty else {
            return AdminProblem(
                .notFound, "it is neither a recent incoming message nor in quarantine",
                advice: "teach the saved message")
        }
        let names = unanswered.keys.sorted().joined(separator: ", ")
        return AdminProblem(
            .unavailable, "it was not found, but \(names) did not answer",
            advice: "see `chappe members` and try again, or teach the saved message")
    }

    private func score(of lesson: Lesson, _ model: LearnedModel) -> Double {
        let learned = model.finding(for: lesson.features).flatMap(plan.policy.scoring.configured)?.weight ?? 0
        return Points.rounded(Double(lesson.score) + learned)
    }

    private func lessons(
        ids: [String], isSpam: Bool, by: String, quarantined: QuarantineReader
    ) async -> [Found] {
        guard !ids.isEmpty else { return [] }
        let request = LearningPart.RecentRequest(ids: ids, isSpam: isSpam, by: by)
        let recent = await environment.cluster?.askAll(
            LearningPart.recentCall, request, for: [String: [UInt8]].self)
        var found: [Found] = []
        for id in ids {
            if id.utf8.count == 16, let identity = UInt64(id, radix: 16) {
                let stored = learning.tables.compactMap {
                    $0[identity].flatMap { Lesson(octets: $0.value) }
                }
                found.append(
                    stored.first.map {
                        .success(
                            Lesson(
                                $0.features, isSpam: isSpam, score: Double($0.score), by: by,
                                subject: $0.subject, sender: $0.sender))
                    }
                        ?? .failure(Self.notTaught))
            } else if let lesson = recent?.answers.lazy.compactMap({
                $0.answer[id].flatMap(Lesson.init(octets:))
            }).first {
                found.append(.success(lesson))
            } else if QueueID(id) != nil, let octets = await quarantined(id, by) {
                found.append(
                    Result { () throws(AdminProblem) in try lesson(from: octets, isSpam: isSpam, by: by) })
            } else {
                found.append(.failure(Self.notFound(id, unanswered: recent?.unanswered ?? [:])))
            }
        }
        return found
    }

    private var storedLessons: [(record: TableRecord, lesson: Lesson, table: ReplicatedTable)] {
        learning.tables.flatMap { table in
            table.records.compactMap { record in Lesson(octets: record.value).map { (record, $0, table) } }
        }
    }

    func lessonList(limit: Int, withContent: Bool) -> LessonList {
        let all = storedLessons.sorted { $0.record.writtenAt > $1.record.writtenAt }
        var list = LessonList()
        list.spam = all.count { $0.table === learning.taught && $0.lesson.isSpam }
        list.good = all.count { $0.table === learning.taught && !$0.lesson.isSpam }
        list.answered = all.count { $0.table === learning.answered }
        list.ownMail = all.count { $0.table === learning.ownMail }
        list.provenSpam = all.count { $0.table === learning.provenSpam }
        list.correspondents = parts.lazy.compactMap { $0 as? CorrespondentPart }.first?.count ?? 0
        list.lessons = all.prefix(max(limit, 0)).map { record, lesson, table in
            var row = LessonList.Row(
                lesson, identity: record.key, at: Moment(record.writtenAt),
                isAnswered: table !== learning.taught,
                isAutomatic: table === learning.ownMail || table === learning.provenSpam)
            if withContent { row.content = String(decoding: Base64.encode(record.value), as: UTF8.self) }
            return row
        }
        return list
    }
}

extension Routes {
    package static let lessons = Get<LessonList>("learning?limit&content", role: .view, "List the lessons.")
    package static let learn = AdminRoute<LearnRequest, LearnAnswer>(
        "learning", role: .helpDesk, "Teach the filter, or undo lessons.")
}
