/// Turns LF into CRLF in the SMTP that a program writes, except in the counted octets of BDAT.
package struct CommandInput: Sendable {
    /// Enough for BDAT with any size.
    private static let lineOctetsKept = 32

    private var last: UInt8 = 0
    /// The start of the current line.
    private var line: [UInt8] = []
    /// The last whole line was QUIT.
    private var hasQuit = false
    private var isInData = false
    private var chunkOctetsLeft: UInt = 0

    package init() {}

    /// What must still be sent at the end of the input, so that the node closes the connection after its last reply.
    ///
    /// nil: the input was cut off within a line or a chunk. Further octets could end a message that is not whole.
    package var farewell: [UInt8]? {
        if command == "quit" { return Array("\r\n".utf8) }
        guard chunkOctetsLeft == 0, last == 0x0A || last == 0 else { return nil }
        return hasQuit ? [] : Array("QUIT\r\n".utf8)
    }

    package mutating func converted(_ octets: ArraySlice<UInt8>) -> [UInt8] {
        var result: [UInt8] = []
        for octet in octets {
            if chunkOctetsLeft == 0 && octet == 0x0A && last != 0x0D { result.append(0x0D) }
            result.append(octet)
            if chunkOctetsLeft > 0 { chunkOctetsLeft -= 1 } else { read(octet) }
        }
        return result
    }

    private var command: String { String(decoding: line, as: UTF8.self).lowercased() }

    private mutating func read(_ octet: UInt8) {
        last = octet
        guard octet == 0x0A else {
            if octet != 0x0D && line.count < Self.lineOctetsKept { line.append(octet) }
            return
        }
        let command = command
        line = []
        hasQuit = command == "quit"
        isInData = isInData ? command != "." : command == "data"
        if !isInData, command.hasPrefix("bdat ") {
            chunkOctetsLeft = UInt(command.dropFirst(5).prefix { $0 != " " }) ?? 0
        }
    }
}
