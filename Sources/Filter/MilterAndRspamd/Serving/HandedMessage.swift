import FilterService
import FilterValues
import MailValues
import MessageAnalysis
import MessageFormat

/// A message from another mail server, which may have added fields of its own on top.
struct HandedMessage {
    let view: MessageView
    let octets: [UInt8]

    init(_ saved: [UInt8]) {
        let pieces = MessageOctets(saved: saved)
        (octets, view) = (pieces.piece(0) ?? [], MessageView(pieces))
    }

    /// The message as the client sent it. The rules would take the server's own Received fields for forgeries.
    func octets(withoutHops count: Int) -> MessageOctets {
        guard count > 0 else { return MessageOctets(octets) }
        let hops = HeaderScan(octets).fields.filter {
            String(decoding: octets[$0.nameOctets], as: UTF8.self).lowercased() == "received"
        }
        var rest = octets
        for hop in hops.prefix(count).reversed() { rest.removeSubrange(hop.octets) }
        return MessageOctets(rest)
    }

    /// Exim writes the envelope above its Received field. Further down, the client could have written it.
    func envelopeField(_ name: String) -> String? {
        view.fields.prefix { $0.name != "received" }.first { $0.name == name }?.text
    }

    /// Exim leaves `helo=` out if the HELO name is the client's confirmed name.
    func reverseName(ofHop index: Int) -> String? {
        let (hop, text) = (view.hops[index], view.fields.filter { $0.name == "received" }[index].text)
        let isEximsShortForm =
            text.contains("(Exim ") && !text.contains("helo=") && hop.helloName?.first != "["
        return hop.reverseName ?? (isEximsShortForm ? hop.helloName : nil)
    }
}
