import MailValues
import MilterAndSpamdProtocols
import PeerSockets

/// An open connection to a milter, after the negotiation.
final class MilterConnection {
    let socket: PeerSocket
    private(set) var options = MilterOptions.all
    private var reader = MilterReader()
    /// Packets that need no answer are sent with the next one that does.
    private var unsent: [UInt8] = []

    init(_ address: NeighbourAddress, timeout: Duration) async throws(NeighbourFailure) {
        socket = try await PeerSocket.connect(to: address, timeout: timeout)
        try await socket.within(timeout) { () async throws(NeighbourFailure) in
            try await socket.write(MilterOptions.all.packet.octets)
            options = try MilterOptions(await next())
        }
    }

    /// Sends a command if the milter wants it, and returns the verdict. Empty macros are left out.
    func send(
        _ command: MilterPacket.Command, _ data: [UInt8] = [], macros: [(String, String?)] = []
    ) async throws(NeighbourFailure) -> MilterVerdict {
        define(macros, for: command)
        guard options.wants(command) else { return .proceed }
        queue(command, data)
        guard options.answers(command) else {
            if unsent.count > MilterPacket.dataOctetsMost { try await flush() }
            return .proceed
        }
        return try await verdict { _ throws(NeighbourFailure) in
            throw NeighbourFailure("it sent a change before the end of the message")
        }
    }

    func define(_ macros: [(String, String?)], for command: MilterPacket.Command) {
        let texts = macros.flatMap { name, value in value.map { [name.utf8, $0.utf8] } ?? [] }
        if !texts.isEmpty { queue(.macros, [command.rawValue.asciiValue ?? 0] + MilterPacket.texts(texts)) }
    }

    func queue(_ command: MilterPacket.Command, _ data: [UInt8] = []) {
        unsent += MilterPacket(command: command, data).octets
    }

    func flush() async throws(NeighbourFailure) {
        if !unsent.isEmpty { try await socket.write(exchange(&unsent, with: [])) }
    }

    /// A report of progress does not extend the time limit.
    func verdict(
        change: (MilterPacket) throws(NeighbourFailure) -> Void
    ) async throws(NeighbourFailure) -> MilterVerdict {
        try await flush()
        while true {  // ends: the caller's time limit closes the connection
            let packet = try await next()
            if let verdict = try MilterVerdict(packet) { return verdict }
            if packet.response != .progress { try change(packet) }
        }
    }

    private func next() async throws(NeighbourFailure) -> MilterPacket {
        while true {  // ends: with the connection
            if let packet = try reader.next() { return packet }
            guard let octets = await socket.read() else { throw PeerSocket.closed }
            reader.take(octets)
        }
    }
}
