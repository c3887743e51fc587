package import FilterValues
package import MailValues

/// The milter's side of a connection: it collects what a mail server sends, until a message is complete.
package struct MilterCollector: Sendable {
    package enum Step: Sendable, Equatable {
        case send([MilterPacket])
        /// The caller sends its changes and a verdict.
        case judge(Collected)
        case close
    }

    package struct Collected: Sendable, Equatable {
        package var client: IPAddress?
        package var reverseName = ReverseName.unknown
        package var helloName: String?
        package var account: String?
        /// The paths with their angle brackets.
        package var sender: String?
        package var recipients: [String] = []
        /// The mail server's own id of the message.
        package var queueID: String?
        /// Cut after the limit.
        package var octets: [UInt8] = []
    }

    static let recipientsMost = 10_000

    package private(set) var options = MilterOptions(version: 2, changes: 0, flags: [])
    private let octetsMost: Int
    private var session = Collected()
    private var message = Collected()

    package init(octetsMost: Int) { self.octetsMost = octetsMost }

    package mutating func handle(_ packet: MilterPacket) throws(NeighbourFailure) -> Step {
        guard let command = packet.command else { throw NeighbourFailure("it sent an unknown command") }
        func text(_ index: Int) -> String? { packet.texts().dropFirst(index).first.map(Self.text) }
        switch command {
        case .negotiate: return .send([try negotiate(MilterOptions(packet))])
        case .macros:
            note(macros: packet.texts(from: 1).map(Self.text))
            return .send([])
        case .connect: connect(packet)
        case .hello: session.helloName = text(0)
        case .mail: message.sender = text(0)
        case .recipient:
            if let path = text(0), message.recipients.count < Self.recipientsMost {
                message.recipients.append(path)
            }
        case .header: add(field: packet.texts())
        case .endOfHeader: add([0x0D, 0x0A])
        case .body: add(packet.data)
        case .data, .unknown: break
        case .endOfMessage:
            add(packet.data)
            var whole = exchange(&message, with: Collected())
            (whole.client, whole.reverseName, whole.helloName) = (
                session.client, session.reverseName, session.helloName
            )
            return .judge(whole)
        case .abort, .quitForNext:
            message = Collected()
            if command == .quitForNext { session = Collected() }
            return .send([])
        case .quit: return .close
        }
        return .send(options.answers(command) ? [MilterPacket(response: .proceed)] : [])
    }

    /// The packet that adds a field on top. `field` is a whole one, with its line end.
    package func insertion(of field: [UInt8]) -> MilterPacket {
        let name = field.prefix { $0 != 0x3A }
        let value = field.dropFirst(name.count + (options.flags.contains(.leadingSpace) ? 1 : 2)).dropLast(2)
        return MilterPacket(
            response: .insertHeader,
            MilterPacket.number(0) + MilterPacket.texts([Array(name), value.filter { $0 != 0x0D }]))
    }

    /// The packet that deletes the field of this name with this number, counted from 1.
    package func deletion(of name: String, number: Int) -> MilterPacket {
        MilterPacket(
            response: .changeHeader,
            MilterPacket.number(UInt32(clamping: number)) + MilterPacket.texts([name.utf8, "".utf8]))
    }

    /// Only the end of a message needs an answer, which saves the mail server a wait at each stage.
    private mutating func negotiate(_ offer: MilterOptions) -> MilterPacket {
        let silent: [MilterPacket.Command] = [
            .connect, .hello, .mail, .recipient, .data, .header, .endOfHeader, .body, .unknown,
        ]
        let wanted = silent.reduce(MilterOptions.Flags.leadingSpace) { $0.union(.unanswered($1)) }
        options = MilterOptions(
            version: offer.version, changes: offer.changes & MilterOptions.headersAndQuarantine,
            flags: offer.flags.intersection(wanted))
        return options.packet
    }

    private mutating func note(macros: [String]) {
        for index in stride(from: 1, to: macros.count, by: 2) where !macros[index].isEmpty {
            switch macros[index - 1] {
            case "{auth_authen}": message.account = macros[index]
            case "i", "{i}": message.queueID = macros[index]
            default: break
            }
        }
    }

    /// The name, a letter for the address family, a port of 16 bits, and the address.
    private mutating func connect(_ packet: MilterPacket) {
        session = Collected()
        guard let name = packet.texts().first,
            let written = packet.texts(from: name.count + 4).first.map(Self.text)
        else { return }
        session.client = IPAddress(
            written.lowercased().hasPrefix("ipv6:") ? written.dropFirst(5) : written[...])
        // Without a confirmed name, the address stands there in brackets. A DNS failure looks the same.
        if name.first != 0x5B, !name.isEmpty, Self.text(name) != "unknown" {
            session.reverseName = .confirmed(Self.text(name).lowercased())
        }
    }

    private mutating func add(field texts: [ArraySlice<UInt8>]) {
        guard texts.count == 2 else { return }
        let lines = texts[1].split(separator: 0x0A, omittingEmptySubsequences: false).map {
            $0.last == 0x0D ? $0.dropLast() : $0
        }
        let colon: [UInt8] = options.flags.contains(.leadingSpace) ? [0x3A] : [0x3A, 0x20]
        add(Array(texts[0]) + colon + Array(lines.joined(separator: [0x0D, 0x0A])) + [0x0D, 0x0A])
    }

    private mutating func add(_ octets: [UInt8]) {
        message.octets += octets.prefix(octetsMost - message.octets.count)
    }

    private static func text(_ octets: ArraySlice<UInt8>) -> String {
        String(decoding: octets.prefix(1000), as: UTF8.self)
    }
}
