import FilterValues
import Intake
import MailValues
import MilterAndSpamdProtocols
import SMTPProtocol
import Services

/// Asks the policy servers during one SMTP session, and passes what they allow on to the milters.
actor PolicySession: MilterSession {
    static let failed = Reply(451, EnhancedStatus(4, 3, 5), "Policy check unavailable, try again later")
    /// A client can repeat a command, and get another header field each time.
    static let effectsMost = 2000

    /// An action that applies when the message is complete.
    private struct Effect {
        let server: PolicyServer
        let action: PolicyAction
        /// It came before MAIL, so it applies to each message.
        let isLasting: Bool
    }

    private let servers: [PolicyServer]
    private let milters: (any MilterSession)?
    private var mail: MailCommand?
    private var recipients: [Mailbox] = []
    private var effects: [Effect] = []
    /// Tells a server which requests belong to one message.
    private var instance = ""
    private var hasWaitedForName = false

    init(_ servers: [PolicyServer], before milters: (any MilterSession)?) {
        self.servers = servers
        self.milters = milters
    }

    nonisolated func ask(
        _ stage: MilterStage, _ client: MilterClient, completion: @escaping @Sendable (Reply?) -> Void
    ) {
        Task { completion(await refusal(of: stage, client)) }
    }

    nonisolated func close() { milters?.close() }

    func examine(_ message: EditableMessage, id: QueueID, _ client: MilterClient) async -> MilterResult {
        var own = MilterResult(message)
        let only = recipients.count == 1 ? recipients[0] : nil
        own.refusal = await ask(.data, client, recipient: only, id: id)
        if own.refusal == nil, servers.contains(where: { $0.settings.stages.contains(.endOfMessage) }) {
            let header = message.fields.reduce(2) { $0 + ($1.isHidden ? 0 : $1.octets.count) }
            let size = (0..<message.body.pieceCount).reduce(header) {
                $0 + (message.body.piece($1)?.count ?? 0)
            }
            own.refusal = await ask(.endOfMessage, client, recipient: only, id: id, size: size)
        }
        if own.refusal == nil { applyEffects(to: &own) }
        guard own.refusal == nil, own.discardedBy == nil, let milters else { return own }
        var result = await milters.examine(own.message, id: id, client)
        (result.holds, result.notes) = (own.holds + result.holds, own.notes + result.notes)
        return result
    }

    private func refusal(of stage: MilterStage, _ client: MilterClient) async -> Reply? {
        var reply: Reply?
        switch stage {
        case .connect: reply = await ask(.connect, client)
        case .hello:
            mail = nil
            reply = await ask(.helo, client)
        case .mail(let command):
            (mail, recipients, instance) = (command, [], String(UInt64.random(in: 0...UInt64.max), radix: 16))
            effects.removeAll { !$0.isLasting }
            reply = await ask(.mail, client)
        case .recipient(let command): reply = await ask(.rcpt, client, recipient: command.mailbox)
        }
        if reply == nil, let milters {
            reply = await withCheckedContinuation { done in
                milters.ask(stage, client) { done.resume(returning: $0) }
            }
        }
        if reply == nil, case .recipient(let command) = stage { recipients.append(command.mailbox) }
        return reply
    }

    /// The servers of one stage act as one list of restrictions does in Postfix.
    private func ask(
        _ stage: PolicySettings.Stage, _ client: MilterClient, recipient: Mailbox? = nil, id: QueueID? = nil,
        size: Int? = nil
    ) async -> Reply? {
        let asked = servers.filter {
            $0.settings.stages.contains(stage) && $0.settings.directions.contains(client.direction)
        }
        guard !asked.isEmpty else { return nil }
        let client = exchange(&hasWaitedForName, with: true) ? client : await MilterLink.withName(client)
        let request = request(stage, client, recipient, id, size)
        var (ifPermitted, ifRejected): (Reply?, Reply?) = (nil, nil)
        for server in asked {
            let fallback: PolicyAction =
                server.settings.onFailure == .accept ? .note("failed") : .refuse(Self.failed)
            switch await server.ask(request) ?? fallback {
            case .dunno: break
            case .ok: return ifPermitted
            case .refuse(let reply): return reply.isPermanent ? ifRejected ?? reply : reply
            case .deferIfPermit(let reply): ifPermitted = ifPermitted ?? reply
            case .deferIfReject(let reply): ifRejected = ifRejected ?? reply
            case let action:
                guard effects.count < Self.effectsMost else { return Self.failed }
                if !effects.contains(where: { $0.server === server && $0.action == action }) {
                    effects.append(Effect(server: server, action: action, isLasting: mail == nil))
                }
                if action == .discard { return ifPermitted }
            }
        }
        return ifPermitted
    }

    private func request(
        _ stage: PolicySettings.Stage, _ client: MilterClient, _ recipient: Mailbox?, _ id: QueueID?,
        _ size: Int?
    ) -> [UInt8] {
        let (facts, name) = (client.facts, client.name ?? "unknown")
        let digits = Array((facts.tls?.peerFingerprint ?? "").uppercased().filter { $0 != ":" })
        let fingerprint = stride(from: 0, to: digits.count, by: 2).map { String(digits[$0...].prefix(2)) }
        let state = stage == .helo && client.isExtended ? "EHLO" : stage.rawValue.uppercased()
        let size = size?.description ?? mail?.declaredSize?.description ?? "0"
        let keyBits = facts.tls.map { $0.cipher.contains("128") ? "128" : "256" } ?? "0"
        return PolicyAction.request([
            "request": "smtpd_access_policy", "protocol_state": state,
            "protocol_name": client.isExtended ? "ESMTP" : "SMTP",
            "client_address": facts.isClientKnown ? facts.client.description : "unknown",
            "client_port": facts.clientPort.description, "client_name": name, "reverse_client_name": name,
            "server_address": facts.local.description, "server_port": facts.localPort.description,
            "helo_name": client.helloName, "sender": mail?.reversePath.description,
            "recipient": recipient?.description,
            "recipient_count": id == nil ? "0" : recipients.count.description, "queue_id": id?.description,
            "instance": instance, "size": size, "etrn_domain": nil, "stress": nil,
            "sasl_method": client.mechanism, "sasl_username": client.account, "sasl_sender": nil,
            "ccert_subject": facts.tls?.verifiedPeerNames.first, "ccert_issuer": nil,
            "ccert_fingerprint": fingerprint.joined(separator: ":"),
            "encryption_protocol": facts.tls?.version,
            "encryption_cipher": facts.tls?.cipher, "encryption_keysize": keyBits, "policy_context": nil,
        ])
    }

    private func applyEffects(to result: inout MilterResult) {
        var (fieldCount, targets): (UInt32, [String]) = (0, recipients.map(\.description))
        for effect in effects {
            let name = effect.server.settings.name
            var (note, changes): (String, [MilterPacket]) = ("", [])
            switch effect.action {
            case .dunno, .ok, .refuse, .deferIfPermit, .deferIfReject: continue
            case .note(let text): note = text
            case .discard: (note, result.discardedBy) = ("discarded", name)
            case .hold(let reason):
                note = "held"
                result.holds.append((name, reason, false))
            case .prepend(let field, let value):
                let data = MilterPacket.number(fieldCount) + MilterPacket.texts([field.utf8, value.utf8])
                (note, changes) = ("added \(field)", [MilterPacket(response: .insertHeader, data)])
                fieldCount += 1
            case .copy(let address):
                (note, changes) = ("copied to \(address)", [Self.change(.addRecipient, address)])
            case .redirect(let address):
                changes =
                    targets.map { Self.change(.deleteRecipient, $0) } + [Self.change(.addRecipient, address)]
                (note, targets) = ("redirected to \(address)", [address])
            }
            do {
                var message = result.message
                for change in changes { try message.apply(change, options: .all) }
                result.message = message
            } catch {
                note = "failed, \(error)"
                effect.server.health.failed(error.description, isReachable: true)
                if effect.server.settings.onFailure == .tempfail { result.refusal = Self.failed }
            }
            result.notes.append("\(name): \(note.printable(limit: 300))")
        }
        result.message.finishChanges()
    }

    private static func change(_ response: MilterPacket.Response, _ address: String) -> MilterPacket {
        MilterPacket(response: response, MilterPacket.texts([address.utf8]))
    }
}
