package import AdminProtocol
package import FilterService
import FilterValues
import Foundation
import HTTPClient
import MailValues
import MilterAndSpamdProtocols
package import NodeConfiguration
import Synchronization
import TransportSecurity

/// Asks rspamd about each message (`POST /checkv2`), and adds a part of its score.
package final class RspamdPart: FilterPart {
    private struct Answer: Decodable {
        struct Symbol: Decodable { var score: Double? }
        var score: Double
        var action: String?
        var symbols: [String: Symbol]?
    }

    /// rspamd repeats many of our own checks, and its thresholds are higher.
    private static let share = 0.5
    private static let pointsLowest = -3.0
    private static let answerOctetsMost = 4 << 20
    private static let recipientsMost = 100
    private static let requestsMost = 256

    private let client = CurlClient(authoritiesFile: nil, userAgent: "chappe", requestsMost: requestsMost)
    private let settings = Mutex(RspamdConfiguration())
    private let lastFailure = Mutex<NeighbourFailure?>(nil)

    package init() {}

    package func adopt(_ configuration: Configuration) {
        settings.withLock { $0 = configuration.filter.rspamd }
        lastFailure.withLock { $0 = nil }
    }

    package var problems: [NodeStatus.Problem] {
        lastFailure.withLock { $0 }.map {
            [
                .init(
                    .degraded, "rspamd gives no results: \($0)",
                    advice: "check it, and `filter.rspamd.address`")
            ]
        } ?? []
    }

    package func query(for message: ExaminedMessage) -> Query? {
        let settings = settings.withLock { $0 }
        // A neighbour may be that rspamd, or this node itself.
        guard settings.mode != .off, let address = settings.address, !message.context.isForNeighbour else {
            return nil
        }
        return { [self] in
            do throws(NeighbourFailure) {
                var finding = Self.finding(
                    try await ask(address, about: message, timeout: settings.timeout))
                finding.isWatched = settings.mode == .watch
                lastFailure.withLock { $0 = nil }
                return CheckResult(findings: [finding])
            } catch {
                if !Task.isCancelled { lastFailure.withLock { $0 = error } }
                return CheckResult(skipped: [
                    SkippedCheck(
                        "rspamd", reason: "\(error)",
                        action: settings.mode == .on ? settings.onFailure : .accept)
                ])
            }
        }
    }

    private static func finding(_ answer: Answer) -> Finding {
        let kind = RspamdConfiguration.finding
        let symbols = (answer.symbols ?? [:]).compactMapValues(\.score).filter { $0.value != 0 }
        let strongest = symbols.sorted { (abs($1.value), $0.key) < (abs($0.value), $1.key) }.prefix(8).map(
            \.key)
        return Finding(
            kind.name, weight: min(max(answer.score * share, pointsLowest), kind.weight),
            evidence:
                "score \((answer.score * 10).rounded() / 10), \(answer.action ?? "no action"): \(strongest.joined(separator: ", "))"
        )
    }

    private func ask(
        _ address: NeighbourAddress, about message: ExaminedMessage, timeout: Duration
    ) async throws(NeighbourFailure) -> Answer {
        var call = HTTPCall(
            "http://\(address)/checkv2", timeout: timeout, answerOctetsLongest: Self.answerOctetsMost)
        if case .unix(let path) = address { (call.url, call.socketPath) = ("http://rspamd/checkv2", path) }
        (call.fields, call.pieces) = (
            Self.fields(message.context), (message.octets.pieceCount, message.octets.piece)
        )
        let response: WebAnswer
        do { response = try await client.send(call) } catch {
            throw NeighbourFailure("\(error)".printable(limit: 200))
        }
        guard response.status == 200,
            let answer = try? JSONDecoder().decode(Answer.self, from: Data(response.body))
        else {
            throw NeighbourFailure(
                "status \(response.status): \(String(decoding: response.body.prefix(200), as: UTF8.self).printable(limit: 200))"
            )
        }
        return answer
    }

    private static func fields(_ context: MailContext) -> [(name: String, value: String)] {
        var fields: [(String, String?)] = [
            ("Host", "rspamd"), ("Connection", "close"), ("Queue-Id", context.id?.description),
            ("IP", context.client?.description), ("Helo", context.helloName), ("User", context.account),
            ("From", context.reversePath.map { "<\($0)>" }),
        ]
        if case .confirmed(let name) = context.reverseName { fields.append(("Hostname", name)) }
        fields += context.recipients.prefix(recipientsMost).map { ("Rcpt", "<\($0)>") }
        return fields.compactMap { name, value in value.map { (name, $0) } }
    }
}
