import FilterValues
import Intake
import MailValues
import MilterAndSpamdProtocols
import PeerSockets
import SMTPProtocol
import Timers

/// One milter during one SMTP session.
///
/// A login can change the direction of a session. So the link connects when the milter first applies, and then tells
/// it the stages that it has missed. After a failure it connects again for the next message.
final class MilterLink {
    private enum Progress {
        /// The milter does not get this message, or wants no more of it.
        case uninvolved
        case involved, discarded
        case failed(NeighbourFailure)
    }

    static let nameWait = Duration.seconds(3)

    private let settings: MilterSettings
    private let listener: ListenerName
    private let milters: Milters
    private var connection: MilterConnection?
    private var progress = Progress.uninvolved
    private var hasAcceptedSession = false
    /// As in Postfix, a refusal of the connection or of a HELO name applies to the rest of the session.
    private var sessionRefusal: Reply?
    private var hasHello = false
    /// The milter has got a MAIL command, and not the end of that message.
    private var isInMessage = false
    /// A failure before MAIL applies to the first message.
    private var earlyFailure: NeighbourFailure?

    init(_ settings: MilterSettings, listener: ListenerName, _ milters: Milters) {
        self.settings = settings
        self.listener = listener
        self.milters = milters
    }

    /// Nil if the command may pass.
    func ask(_ stage: MilterStage, _ client: MilterClient) async -> Reply? {
        let applies = settings.directions.contains(client.direction) && !hasAcceptedSession
        switch stage {
        case .connect, .hello:
            guard applies, earlyFailure == nil else { return nil }
            if let sessionRefusal { return sessionRefusal }
            if case .hello = stage { hasHello = false }
            do { return try await introduce(client) } catch { earlyFailure = failed(error) }
            return nil
        case .mail(let command):
            progress = applies ? earlyFailure.take().map(Progress.failed) ?? .involved : .uninvolved
            return await step { () async throws(NeighbourFailure) in try await mail(command, client) }
        case .recipient(let command):
            return await step { () async throws(NeighbourFailure) in
                try await send(
                    .recipient, MilterPacket.texts(["<\(command.mailbox)>".utf8]),
                    macros: [
                        ("{rcpt_addr}", command.mailbox.description),
                        ("{rcpt_host}", command.mailbox.domain.name), ("{rcpt_mailer}", "smtp"),
                    ])
            }
        }
    }

    /// The changes of a milter that fails are not applied.
    func examine(_ id: QueueID, _ client: MilterClient, _ result: inout MilterResult) async {
        var (message, holdReason, changes): (EditableMessage, String?, Int) = (result.message, nil, 0)
        var isAnswered = false
        result.refusal = await step { () async throws(NeighbourFailure) in
            guard let connection else { throw PeerSocket.closed }
            let verdict = try await connection.socket.within(settings.messageTimeout) {
                () async throws(NeighbourFailure) in
                let early = try await Self.send(message, id, on: connection)
                guard early == .proceed else { return early }
                connection.define([("i", id.description)], for: .endOfMessage)
                connection.queue(.endOfMessage)
                isInMessage = false
                return try await connection.verdict { packet throws(NeighbourFailure) in
                    changes += 1
                    guard packet.response == .quarantine else {
                        return try message.apply(packet, options: connection.options)
                    }
                    holdReason = String(decoding: packet.texts().first ?? [], as: UTF8.self).printable(
                        limit: 200)
                }
            }
            milters.note(nil, of: settings.name)
            isAnswered = true
            return verdict
        }
        switch progress {
        case .failed(let failure):
            result.notes.append("\(settings.name): failed, \(failure)")
            if settings.onFailure == .hold {
                result.holds.append((settings.name, "the milter failed: \(failure)", true))
            }
        case .discarded: result.discardedBy = settings.name
        case .involved, .uninvolved:
            guard isAnswered else { return }
            message.finishChanges()
            result.message = message
            if let holdReason { result.holds.append((settings.name, holdReason, false)) }
            let changed = changes == 0 ? "" : " with \(changes.counted("change"))"
            result.notes.append("\(settings.name): \(result.refusal == nil ? "passed" + changed : "refused")")
        }
    }

    func quit() async {
        guard let connection = connection.take() else { return }
        if isInMessage { connection.queue(.abort) }
        connection.queue(.quit)
        try? await connection.socket.within(settings.timeout, connection.flush)
    }

    /// Runs one stage of a message, if the milter is still involved.
    private func step(_ stage: () async throws(NeighbourFailure) -> MilterVerdict) async -> Reply? {
        if case .involved = progress {
            if let sessionRefusal { return sessionRefusal }
            do {
                switch try await stage() {
                case .proceed, .skip: break
                case .accept: progress = .uninvolved
                case .discard: progress = .discarded
                case .refuse(let reply): return reply
                }
            } catch { progress = .failed(failed(error)) }
        }
        guard case .failed = progress else { return nil }
        return [.tempfail: MilterVerdict.deferred, .reject: MilterVerdict.rejected][settings.onFailure]
    }

    private func disconnect() { (connection, hasHello, isInMessage) = (nil, false, false) }

    private func failed(_ failure: NeighbourFailure) -> NeighbourFailure {
        disconnect()
        milters.note(failure, of: settings.name)
        return failure
    }

    private func send(
        _ command: MilterPacket.Command, _ data: [UInt8], macros: [(String, String?)]
    ) async throws(NeighbourFailure) -> MilterVerdict {
        guard let connection else { throw PeerSocket.closed }
        return try await connection.socket.within(settings.timeout) { () async throws(NeighbourFailure) in
            try await connection.send(command, data, macros: macros)
        }
    }

    /// Sends the connection and the HELO name, as far as the milter lacks them.
    private func introduce(_ client: MilterClient) async throws(NeighbourFailure) -> Reply? {
        var verdict = MilterVerdict.proceed
        if connection == nil, let address = settings.address {
            let client = await Self.withName(client)
            connection = try await MilterConnection(address, timeout: settings.timeout)
            verdict = try await send(.connect, Self.connectData(client), macros: connectMacros(client))
        }
        if exchange(&isInMessage, with: false) { connection?.queue(.abort) }
        if verdict == .proceed, !hasHello, let name = client.helloName {
            let tls = client.facts.tls
            verdict = try await send(
                .hello, MilterPacket.texts([name.utf8]),
                macros: [("{tls_version}", tls?.version), ("{cipher}", tls?.cipher)])
            hasHello = verdict == .proceed
        }
        if verdict == .accept { hasAcceptedSession = true }
        guard case .refuse(let reply) = verdict else { return nil }
        sessionRefusal = reply
        await quit()
        return reply
    }

    /// rspamd and other milters read the client's name only at connect.
    static func withName(_ client: MilterClient, wait: Duration = nameWait) async -> MilterClient {
        guard client.name == nil, let lookup = client.nameLookup else { return client }
        var named = client
        named.name = await Timeout.answer(within: wait) { await lookup.value } ?? nil
        return named
    }

    /// While the session was idle, the milter may have restarted, or a firewall may have dropped the connection.
    private func mail(
        _ command: MailCommand, _ client: MilterClient
    ) async throws(NeighbourFailure) -> MilterVerdict {
        if connection?.socket.isQuiet == true {
            do {
                let verdict = try await beginMessage(command, client)
                return verdict
            } catch { guard error.isTimeout || error == PeerSocket.closed else { throw error } }
        }
        disconnect()
        return try await beginMessage(command, client)
    }

    private func beginMessage(
        _ command: MailCommand, _ client: MilterClient
    ) async throws(NeighbourFailure) -> MilterVerdict {
        if let reply = try await introduce(client) { return .refuse(reply) }
        guard !hasAcceptedSession else { return .accept }
        isInMessage = true
        let words: [String?] = [
            "<\(command.reversePath)>", command.declaredSize.map { "SIZE=\($0)" },
            command.body == .eightBitMIME ? "BODY=8BITMIME" : nil,
            command.smtpUTF8 ? "SMTPUTF8" : nil,
        ]
        return try await send(
            .mail, MilterPacket.texts(words.compactMap { $0?.utf8 }),
            macros: [
                // opendkim signs if there is a mechanism, whichever it is.
                ("{auth_type}", client.account.map { _ in "SASL" }), ("{auth_authen}", client.account),
                ("{mail_addr}", command.reversePath.description),
                ("{mail_host}", command.reversePath.mailbox?.domain.name),
                ("{mail_mailer}", "smtp"), ("{client_name}", client.name),
            ])
    }

    private static func connectData(_ client: MilterClient) -> [UInt8] {
        let facts = client.facts
        guard facts.isClientKnown else { return MilterPacket.texts(["unknown".utf8]) + [UInt8(ascii: "U")] }
        return MilterPacket.texts([(client.name ?? "[\(facts.client)]").utf8]) + [
            UInt8(ascii: facts.client.isV4 ? "4" : "6")
        ]
            + MilterPacket.number(UInt32(facts.clientPort)).suffix(2)
            + MilterPacket.texts([facts.client.description.utf8])
    }

    private func connectMacros(_ client: MilterClient) -> [(String, String?)] {
        let (facts, name) = (client.facts, client.name ?? "unknown")
        return [
            ("j", milters.ownName), ("v", "Chappe \(milters.version)"), ("_", "\(name) [\(facts.client)]"),
            ("{daemon_name}", listener),
            ("{daemon_addr}", "\(facts.local)"), ("{daemon_port}", "\(facts.localPort)"),
            ("{if_addr}", "\(facts.local)"),
            ("{client_addr}", "\(facts.client)"), ("{client_port}", "\(facts.clientPort)"),
            ("{client_name}", name),
        ]
    }

    /// Everything from DATA to the last piece of the body.
    private static func send(
        _ message: EditableMessage, _ id: QueueID, on connection: MilterConnection
    ) async throws(NeighbourFailure) -> MilterVerdict {
        let macros: [(String, String?)] = [("i", id.description)]
        var verdict = try await connection.send(.data, macros: macros)
        for field in message.fields where !field.isHidden && verdict == .proceed {
            var value = field.value.filter { $0 != 0x0D }.prefix(
                max(0, MilterPacket.dataOctetsMost - field.name.count - 2))
            if !connection.options.flags.contains(.leadingSpace), value.first == 0x20 { value.removeFirst() }
            verdict = try await connection.send(.header, MilterPacket.texts([field.name[...], value]))
        }
        if verdict == .proceed || verdict == .skip {
            verdict = try await connection.send(.endOfHeader, macros: macros)
        }
        for number in 0..<message.body.pieceCount where verdict == .proceed && connection.options.wants(.body)
        {
            guard let piece = message.body.piece(number) else { return .refuse(MilterVerdict.deferred) }
            for start in stride(from: 0, to: piece.count, by: MilterPacket.dataOctetsMost)
            where verdict == .proceed {
                verdict = try await connection.send(
                    .body, Array(piece[start...].prefix(MilterPacket.dataOctetsMost)))
            }
        }
        return verdict == .skip ? .proceed : verdict
    }
}
