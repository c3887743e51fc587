import FilterValues
import MailValues
import Testing

@testable import MilterAndSpamdProtocols

/// A letter and its data. `|` stands for NUL.
private func packet(_ text: String) -> MilterPacket {
    let octets = text.utf8.map { $0 == 0x7C ? 0 : $0 }
    return MilterPacket(letter: octets[0], data: Array(octets.dropFirst()))
}

@Suite("Milter packets")
struct MilterPacketTests {
    @Test("are the same wherever the connection cuts them")
    func cuts() throws {
        let packets = [MilterOptions.all.packet, packet("c"), packet("hName|value|")]
        let octets = packets.flatMap(\.octets)
        for cut in 0...octets.count {
            var (reader, got) = (MilterReader(), [MilterPacket]())
            for piece in [octets[..<cut], octets[cut...]] {
                reader.take(Array(piece))
                while let next = try reader.next() { got.append(next) }
            }
            #expect(got == packets)
        }
    }

    @Test("are refused if empty or too long", arguments: [0, MilterReader.packetOctetsLongest + 1])
    func length(octets: Int) {
        var reader = MilterReader()
        reader.take(MilterPacket.number(UInt32(octets)))
        #expect(throws: NeighbourFailure.self) { try reader.next() }
    }

    @Test(
        "become a reply of one printable line, or a failure",
        arguments: [
            ("y554 5.7.9 100%% no|", "554 5.7.9 100% no"),
            ("y550-5.1.1 one\r\n550 5.1.1 two|", "550 5.1.1 one two"),
            ("y450 5.2.0 later|", "450 4.2.0 later"),
            ("y550 mx.1.2.3.test lists you|", "550 5.7.1 mx.1.2.3.test lists you"),
            ("y550|", MilterVerdict.rejected.description),
            ("t", MilterVerdict.deferred.description),
            (
                "y550 " + String(repeating: "x", count: 900),
                "550 5.7.1 "
                    + String(repeating: "x", count: 900).printable(limit: MilterVerdict.replyOctetsLongest)
            ),
            ("y250 ok|", nil), ("?", nil),
        ])
    func verdict(text: String, expected: String?) {
        guard case .refuse(let reply) = try? MilterVerdict(packet(text)) else {
            #expect(expected == nil)
            return
        }
        #expect(reply.description == expected)
    }
}

@Suite("A milter's changes")
struct EditableMessageTests {
    private func edited(_ packets: [String]) throws -> EditableMessage {
        var message = EditableMessage(
            start: Array("Received: own\r\nReceived: old\r\nA: 1\r\nA: 2\r\n\r\nbody\r\n".utf8),
            rest: MessageOctets([]), hostname: Domain("relay.test"), bodyOctetsMost: 10)
        for text in packets {
            try message.apply(packet(text), options: MilterOptions(version: 6, changes: 0x1FF, flags: []))
        }
        message.finishChanges()
        return message
    }

    @Test(
        "edit the header, but not the node's Received field",
        arguments: [
            ("hB|x|", "Received: own,Received: old,A: 1,A: 2,B: x,"),
            ("i||||B|x|", "B: x,Received: own,Received: old,A: 1,A: 2,"),
            ("m|||\u{2}a|x|", "Received: own,Received: old,A: 1,a: x,"),
            ("m|||\u{1}Received||", "Received: own,A: 1,A: 2,"),
            ("m|||\u{9}A|x|", "Received: own,Received: old,A: 1,A: 2,A: x,"),
            ("hB|x\n\nC: y\r|", "Received: own,Received: old,A: 1,A: 2,B: x,\tC: y,"),
        ])
    func header(change: String, expected: String) throws {
        let text = String(decoding: try edited([change]).fields.flatMap(\.octets), as: UTF8.self)
        #expect(text.replacing("\r\n", with: ",") == expected)
    }

    /// In a field, `~` stands for 600 octets without a blank.
    @Test(
        "are folded at 998 octets, but only where the milter's signature allows it",
        arguments: [
            (["B|" + String(repeating: "x", count: 995)], [998]),
            (["B|" + String(repeating: "x", count: 996)], [998, 2]),
            (["B|~ ~\n\t~  ~"], [603, 601, 601, 602]),
            (["B|" + String(repeating: "x", count: 993) + "    "], [995, 6]),
            (["B|x" + String(repeating: " ", count: 1100) + "y"], [4, 1101]),
            (["B|~~"], [998, 206]),
            (["B|" + String(repeating: "é", count: 600)], [997, 207]),
            (["DKIM-Signature|h=a; b=~~"], [998, 226]),
            (["DKIM-Signature|z=~; y=~; b=xx"], [1226, 3]),
            (["DKIM-Signature|c=relaxed; z=~; y=~; b=x"], [630, 608]),
            (["B|~ ~", "DKIM-Signature|h=a : B"], [1204, 23]),
            (["B|~ ~~ x", "DKIM-Signature|c=relaxed; h=b"], [603, 1201, 2, 30]),
            (["ARC-Seal|z=~~ y=1"], [1212, 4]),
            (["ARC-Message-Signature|c=relaxed; b=~~"], [33, 1203]),
        ])
    func folding(added: [String], lengths: [Int]) throws {
        let texts = added.map { "h" + $0.replacing("~", with: String(repeating: "x", count: 600)) + "|" }
        let lines = try edited(texts).fields.dropFirst(4).flatMap(\.octets).split(separator: 0x0A)
        #expect(lines.map { $0.count - 1 } == lengths)
    }

    @Test("give a new body proper line ends")
    func body() throws {
        #expect(try edited(["ba\r", "b\nb\n.\rc"]).newBody == Array("a\r\nb\r\n.\r\nc\r\n".utf8))
    }

    @Test("edit the envelope")
    func envelope() throws {
        let message = try edited(["e<>|", "+<root>|", "2<a@b.test>|NOTIFY=NEVER|", "-<a@b.test>|"])
        #expect(message.newSender == .null)
        #expect(message.addedRecipients.map(\.description) == ["root@relay.test"])
    }

    @Test(
        "fail if they are malformed or too large",
        arguments: faults.indices)
    func refused(index: Int) {
        #expect(throws: NeighbourFailure.self) { try edited(Self.faults[index]) }
    }

    private static let faults = [
        ["hA B|x|"], ["hA|"], ["+<>|"], ["+<a\r\nb@c.test>|"], ["e<a@b> SIZE=1|"], ["O"],
        ["h" + String(repeating: "B", count: EditableMessage.nameOctetsLongest + 1) + "|x|"],
        ["b123456", "b78901"],
        Array(repeating: "+<a@b.test>|", count: EditableMessage.recipientsAddedMost + 1),
        ["hB|" + String(repeating: "x", count: EditableMessage.headerOctetsLongest) + "|"],
    ]
}

@Suite("The milter's side of a connection")
struct MilterCollectorTests {
    private func collected(_ packets: [String], octetsMost: Int = 100) throws -> MilterCollector.Collected? {
        var collector = MilterCollector(octetsMost: octetsMost)
        for text in packets { _ = try collector.handle(packet(text)) }
        guard case .judge(let message) = try collector.handle(packet("E")) else { return nil }
        return message
    }

    @Test("keeps the session, and forgets an aborted message")
    func message() throws {
        let message = try #require(
            try collected([
                "CMail.test|6||IPv6:2001:db8::1|", "Hhelo.test|", "DM{auth_authen}|anna|", "M<x@a.test>|",
                "R<x>|",
                "A", "M<>|", "R<b@c.test>|", "LA|1\n 2|", "N", "Bbody", "DEi|ID|",
            ]))
        #expect(message.client == IPAddress("2001:db8::1") && message.reverseName == .confirmed("mail.test"))
        #expect(
            [message.helloName, message.account, message.sender, message.queueID] == [
                "helo.test", nil, "<>", "ID",
            ])
        #expect(message.recipients == ["<b@c.test>"])
        #expect(message.octets == Array("A: 1\r\n 2\r\n\r\nbody".utf8))
    }

    @Test("limits the size and the recipients")
    func limits() throws {
        let recipients = Array(repeating: "R<a>|", count: MilterCollector.recipientsMost + 1)
        let message = try collected(recipients + ["B1234", "B5678"], octetsMost: 5)
        #expect(message?.octets.count == 5 && message?.recipients.count == MilterCollector.recipientsMost)
    }

    @Test("answers each stage only if the mail server waits for that", arguments: [true, false])
    func answers(isOld: Bool) throws {
        var collector = MilterCollector(octetsMost: 100)
        _ = try collector.handle((isOld ? MilterOptions(version: 2, changes: 1, flags: []) : .all).packet)
        #expect(try collector.handle(packet("Hx|")) == .send(isOld ? [packet("c")] : []))
    }
}
