import FilterService
import FilterValues
import MailValues
import MessageFormat
import MilterAndSpamdProtocols
import PeerSockets

extension FilterServer {
    func serveMilter(_ socket: PeerSocket, name: String) async throws(NeighbourFailure) {
        var (reader, collector) = (MilterReader(), MilterCollector(octetsMost: plan.messageOctets))
        while let octets = try await socket.within(Self.timeouts.milter, { await socket.read() }) {
            reader.take(octets)
            while let packet = try reader.next() {
                let packets: [MilterPacket]
                switch try collector.handle(packet) {
                case .close: return
                case .send(let some): packets = some
                case .judge(let message): packets = await answer(message, collector, name: name)
                }
                guard !packets.isEmpty else { continue }
                try await socket.within(Self.timeouts.request) { () async throws(NeighbourFailure) in
                    try await socket.write(packets.flatMap(\.octets))
                }
            }
        }
    }

    private func answer(
        _ message: MilterCollector.Collected, _ collector: MilterCollector, name: String
    ) async -> [MilterPacket] {
        let header = HandedHeader(message.octets, rules: plan.headerRules)
        guard !header.isTooLong else {
            return [
                MilterPacket(response: .reply, MilterPacket.texts(["552 5.3.4 Message header too long".utf8]))
            ]
        }
        var context = context(
            client: message.client, account: message.account, sender: message.sender,
            recipients: message.recipients)
        (context.helloName, context.reverseName) = (message.helloName, message.reverseName)
        let verdict = await filter.verdict(
            forNeighbour: MessageOctets(message.octets), context,
            askedBy: name + (message.queueID.map { ", queue id \($0)" } ?? ""))
        if let refusal = verdict.refusal {
            return [
                MilterPacket(
                    response: .reply,
                    MilterPacket.texts([refusal.description.utf8.flatMap { $0 == 0x25 ? [$0, $0] : [$0] }]))
            ]
        }
        guard verdict.action != .discard else { return [MilterPacket(response: .discard)] }
        var packets = header.forgeries.reversed().map {
            collector.deletion(of: $0.name, number: $0.number)
        }
        packets += verdict.fields.reversed().map { collector.insertion(of: $0.octets) }
        if verdict.action == .hold {
            packets.append(
                MilterPacket(
                    response: .quarantine,
                    MilterPacket.texts(["chappe explain \(context.id?.description ?? "")".utf8])))
        }
        return packets + [MilterPacket(response: .accept)]
    }
}
