package import FilterValues
import Foundation
import MailValues

/// What the members answered to one request.
package struct MemberAnswers<Answer: Sendable>: Sendable {
    /// In the order of the names.
    package var answers: [(member: String, answer: Answer)] = []
    /// The reasons, by name.
    package var unanswered: [String: String] = [:]
}

/// Calls whose request and answer are JSON.
extension ClusterAccess {
    package func answer<Request: Decodable & SendableMetatype, Answer: Encodable & SendableMetatype>(
        _ name: String, to type: Request.Type,
        with handler: @escaping @Sendable (Request) async throws -> Answer
    ) {
        answerCaller(name, to: type) { request, _ in try await handler(request) }
    }

    /// The handler also gets the member that called, as its link has proved it.
    package func answerCaller<Request: Decodable & SendableMetatype, Answer: Encodable & SendableMetatype>(
        _ name: String, to type: Request.Type,
        with handler: @escaping @Sendable (Request, MemberIdentity) async throws -> Answer
    ) {
        answer(name) { octets, caller async throws(CallFailure) in
            guard let request = try? JSONDecoder().decode(Request.self, from: Data(octets)) else {
                throw CallFailure("it cannot read the request; check that all members have the same version")
            }
            do { return Array(try JSONEncoder().encode(await handler(request, caller))) } catch {
                throw CallFailure("\(error)")
            }
        }
    }

    package func ask<Answer: Decodable>(
        _ member: MemberIdentity, _ name: String, _ request: some Encodable, timeout: Duration
    ) async throws(CallFailure) -> Answer {
        guard let octets = try? JSONEncoder().encode(request) else {
            throw CallFailure("the request is malformed")
        }
        let answer = try await call(name, on: member.id, Array(octets), timeout: timeout)
        do { return try JSONDecoder().decode(Answer.self, from: Data(answer)) } catch {
            throw CallFailure("its answer cannot be read")
        }
    }

    /// Asks all members at the same time, this node too.
    package func askAll<Answer: Decodable & Sendable>(
        _ name: String, _ request: some Encodable & Sendable, for type: Answer.Type,
        timeout: Duration = .seconds(4)
    ) async -> MemberAnswers<Answer> {
        await withTaskGroup(of: (String, Result<Answer, CallFailure>).self) { group in
            for member in members {
                group.addTask {
                    do throws(CallFailure) {
                        return (
                            member.name, .success(try await self.ask(member, name, request, timeout: timeout))
                        )
                    } catch { return (member.name, .failure(error)) }
                }
            }
            var all = MemberAnswers<Answer>()
            for await (member, result) in group {
                switch result {
                case .success(let answer): all.answers.append((member, answer))
                case .failure(let error): all.unanswered[member] = error.description
                }
            }
            all.answers.sort { $0.member < $1.member }
            return all
        }
    }
}
