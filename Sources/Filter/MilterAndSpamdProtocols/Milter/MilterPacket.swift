package import MailValues

/// One command or reply of the milter protocol: a length of 32 bits, a letter and data.
///
/// The protocol has no standard. Sendmail's libmilter (`mfdef.h`) and Postfix's `milter8.c` define it.
package struct MilterPacket: Sendable, Equatable {
    /// From the mail server to the milter.
    package enum Command: Character, Sendable {
        case negotiate = "O", macros = "D", connect = "C", hello = "H", mail = "M", recipient = "R", data =
            "T"
        case header = "L", endOfHeader = "N", body = "B", endOfMessage = "E", unknown = "U"
        case abort = "A", quit = "Q", quitForNext = "K"
    }

    /// From the milter to the mail server.
    package enum Response: Character, Sendable {
        case negotiate = "O", proceed = "c", accept = "a", reject = "r", tempfail = "t", discard = "d",
            reply = "y"
        case skip = "s", progress = "p", connectionFailure = "f", shutdown = "4"
        case addHeader = "h", insertHeader = "i", changeHeader = "m", replaceBody = "b", changeSender = "e"
        case addRecipient = "+", addRecipientWithParameters = "2", deleteRecipient = "-", quarantine = "q"
    }

    /// libmilter refuses more, unless a larger size was negotiated.
    package static let dataOctetsMost = 65_535

    let letter: UInt8
    package let data: [UInt8]

    package init(command: Command, _ data: [UInt8] = []) {
        self.init(letter: command.rawValue.asciiValue ?? 0, data: data)
    }
    package init(response: Response, _ data: [UInt8] = []) {
        self.init(letter: response.rawValue.asciiValue ?? 0, data: data)
    }

    init(letter: UInt8, data: [UInt8]) {
        self.letter = letter
        self.data = data
    }

    package var command: Command? { Command(rawValue: Character(Unicode.Scalar(letter))) }
    package var response: Response? { Response(rawValue: Character(Unicode.Scalar(letter))) }

    package var octets: [UInt8] { Self.number(UInt32(data.count + 1)) + [letter] + data }

    /// The texts that begin at this offset. Each ends with a NUL.
    package func texts(from offset: Int = 0) -> [ArraySlice<UInt8>] {
        data.dropFirst(offset).split(separator: 0, omittingEmptySubsequences: false).dropLast()
    }

    /// The number of 32 bits at this offset.
    package func number(at offset: Int) -> UInt32? {
        data.count < offset + 4 ? nil : UInt32(bigEndian: data[offset..<offset + 4])
    }

    package static func number(_ value: UInt32) -> [UInt8] {
        withUnsafeBytes(of: value.bigEndian) { Array($0) }
    }

    /// Each text with a NUL behind it. A NUL in a text is left out, so that it cannot begin another.
    package static func texts(_ texts: [some Sequence<UInt8>]) -> [UInt8] {
        texts.flatMap { $0.filter { $0 != 0 } + [0] }
    }
}

/// Cuts the octets of a connection into packets.
package struct MilterReader: Sendable {
    /// The largest size that libmilter can negotiate.
    package static let packetOctetsLongest = 1 << 20

    private var input: [UInt8] = []
    private var start = 0

    package init() {}

    package mutating func take(_ octets: [UInt8]) {
        input.removeFirst(exchange(&start, with: 0))
        input += octets
    }

    /// Nil while the packet is incomplete.
    package mutating func next() throws(NeighbourFailure) -> MilterPacket? {
        guard input.count >= start + 4 else { return nil }
        let length = Int(bigEndian: input[start..<start + 4])
        guard (1...Self.packetOctetsLongest).contains(length) else {
            throw NeighbourFailure("it does not use the milter protocol")
        }
        let end = start + 4 + length
        guard input.count >= end else { return nil }
        defer { start = end }
        return MilterPacket(letter: input[start + 4], data: Array(input[start + 5..<end]))
    }
}
