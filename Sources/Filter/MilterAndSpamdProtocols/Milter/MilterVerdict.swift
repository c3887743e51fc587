package import MailValues

/// A milter's answer to one stage.
package enum MilterVerdict: Sendable, Equatable {
    case proceed
    /// It wants no more of this message or, before MAIL, of this session.
    case accept
    case discard
    /// It wants no more of the body.
    case skip
    case refuse(Reply)

    package static let rejected = Reply(
        550, EnhancedStatus(5, 7, 1), "Refused by the mail policy of this site")
    package static let deferred = Reply(451, EnhancedStatus(4, 7, 1), "Service unavailable, try again later")
    static let replyOctetsLongest = 400

    /// Nil if the packet is no verdict.
    package init?(_ packet: MilterPacket) throws(NeighbourFailure) {
        switch packet.response {
        case .proceed: self = .proceed
        case .accept: self = .accept
        case .discard: self = .discard
        case .skip: self = .skip
        case .reject: self = .refuse(Self.rejected)
        case .tempfail: self = .refuse(Self.deferred)
        case .connectionFailure, .shutdown:
            self = .refuse(Reply(421, Self.deferred.enhanced, Self.deferred.text))
        case .reply: self = .refuse(try Self.reply(packet.data.prefix { $0 != 0 }))
        case nil: throw NeighbourFailure("it sent an unknown reply")
        default: return nil
        }
    }

    /// The lines of a reply become one line. `%%` stands for `%`.
    static func reply(_ text: ArraySlice<UInt8>) throws(NeighbourFailure) -> Reply {
        guard let code = UInt16(String(decoding: text.prefix(3), as: UTF8.self)), (400..<600).contains(code)
        else {
            throw NeighbourFailure("it sent a reply code that is neither 4yz nor 5yz")
        }
        var status: EnhancedStatus?
        let words = text.split { $0 == 0x0D || $0 == 0x0A }.flatMap { line in
            let words = line.dropFirst(4).split(separator: 0x20).map { String(decoding: $0, as: UTF8.self) }
            let numbers = words.first?.split(separator: ".").map { UInt16($0) ?? .max } ?? []
            guard numbers.count == 3, numbers.allSatisfy({ $0 < 1000 }) else { return words }
            status = EnhancedStatus(UInt8(code / 100), numbers[1], numbers[2])
            return Array(words.dropFirst())
        }
        let line = words.joined(separator: " ").split(separator: "%%", omittingEmptySubsequences: false)
            .joined(separator: "%")
        return Reply(
            code, status ?? EnhancedStatus(UInt8(code / 100), 7, 1),
            line.isEmpty ? (code < 500 ? deferred : rejected).text : line.printable(limit: replyOctetsLongest)
        )
    }
}
