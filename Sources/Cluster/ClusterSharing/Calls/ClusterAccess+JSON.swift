package import ClusterInterface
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
        return try Self.decoded(await call(name, on: member.id, Array(octets), timeout: timeout))
    }

    /// Asks all members at the same time, this node too.
    package func askAll<Answer: Decodable & Sendable>(
        _ name: String, _ request: some Encodable & Sendable, for type: Answer.Type,
        timeout: Duration = .seconds(4)
    ) async -> MemberAnswers<Answer> {
        let octets = (try? Array(JSONEncoder().encode(request))) ?? []
        return await answers(of: members, to: name, octets, timeout: timeout)
    }

    package func answers<Answer: Decodable & Sendable>(
        of members: [MemberIdentity], to name: String, _ request: [UInt8], timeout: Duration
    ) async -> MemberAnswers<Answer> {
        let results = await call(name, onEach: members.map(\.id), request, timeout: timeout)
        var all = MemberAnswers<Answer>()
        for member in members.sorted(by: { $0.name < $1.name }) {
            do throws(CallFailure) {
                all.answers.append((member.name, try Self.decoded(results[member.id]?.get() ?? [])))
            } catch { all.unanswered[member.name] = error.description }
        }
        return all
    }

    private static func decoded<Answer: Decodable>(_ octets: [UInt8]) throws(CallFailure) -> Answer {
        do { return try JSONDecoder().decode(Answer.self, from: Data(octets)) } catch {
            throw CallFailure("its answer cannot be read")
        }
    }
}
