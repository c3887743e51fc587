import AdminClient
package import AdminProtocol
package import FilterService
import FilterValues
import Foundation
import MailValues
import MilterAndSpamdProtocols
package import NodeConfiguration
import PeerSockets
import Synchronization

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
                    try await Self.ask(address, about: message, timeout: settings.timeout))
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

    private static func ask(
        _ address: NeighbourAddress, about message: ExaminedMessage, timeout: Duration
    ) async throws(NeighbourFailure) -> Answer {
        let socket = try await PeerSocket.connect(to: address, timeout: timeout)
        let response = try await socket.within(timeout) { () async throws(NeighbourFailure) -> HTTPAnswer in
            try await socket.write(head(for: message))
            for number in 0..<message.octets.pieceCount {
                guard let piece = message.octets.piece(number) else {
                    throw NeighbourFailure("the message cannot be read")
                }
                if !piece.isEmpty {
                    try await socket.write(
                        Array((String(piece.count, radix: 16) + "\r\n").utf8) + piece + [0x0D, 0x0A])
                }
            }
            try await socket.write(Array("0\r\n\r\n".utf8))
            var octets: [UInt8] = []
            while octets.count <= answerOctetsMost, let more = await socket.read() { octets += more }
            do { return try HTTPAnswer(octets) } catch { throw NeighbourFailure("\(error)") }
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

    private static func head(for message: ExaminedMessage) -> [UInt8] {
        let context = message.context
        var fields: [(String, String?)] = [
            ("Host", "rspamd"), ("Connection", "close"), ("Transfer-Encoding", "chunked"),
            ("Queue-Id", context.id?.description),
            ("IP", context.client?.description), ("Helo", context.helloName), ("User", context.account),
            ("From", context.reversePath.map { "<\($0)>" }),
        ]
        if case .confirmed(let name) = context.reverseName { fields.append(("Hostname", name)) }
        fields += context.recipients.prefix(recipientsMost).map { ("Rcpt", "<\($0)>") }
        let lines = fields.compactMap { name, value in
            value.map { Array("\(name): \($0)".utf8.filter { $0 >= 0x20 }) }
        }
        return ([Array("POST /checkv2 HTTP/1.1".utf8)] + lines + [[]]).flatMap { $0 + [0x0D, 0x0A] }
    }
}
