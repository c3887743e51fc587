package import FilterValues
import FoundationEssentials
import Glibc
package import MailValues
import MessageAnalysis
import SmallFiles

/// A message file and what is known about its session: one line of `chappe score --list`.
package struct ScoreRow: Sendable {
    package struct Problem: Error, CustomStringConvertible {
        package let description: String

        package init(description: String) { self.description = description }
    }

    package static let fileOctetsLongest = 256 << 20
    private static let outlookSignature: [UInt8] = [0xD0, 0xCF, 0x11, 0xE0]

    package var id: String
    /// `-` is standard input.
    package var file: String
    /// The message, if it was read before. Then `file` is only its name.
    package var saved: [UInt8]?
    package var ip: String?
    package var helo: String?
    /// Empty if the client has no reverse name.
    package var rdns: String?
    /// Empty for the null sender.
    package var from: String?
    package var rcpt: [String] = []
    /// The time of receipt in seconds since 1970.
    package var date: Double?
    /// Whether SPF or DKIM passed for the domain in From. Old mail cannot be checked again, because DNS has changed.
    package var auth = false

    package init(file: String) { (id, self.file) = (file, file) }

    /// The rows of a list, with their files relative to the list. A bad line gives a problem in its place.
    package static func list(at path: String) throws(Problem) -> [Result<ScoreRow, Problem>] {
        let text: FileText
        let octets = try read(path)
        do { text = try FileText(octets) } catch { throw Problem(description: "\(path): \(error)") }
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "./"
        let decoder = JSONDecoder()
        return text.lines.filter { $0.octets.contains { $0 > 0x20 } }.map { line in
            do {
                var row = try decoder.decode(ScoreRow.self, from: Data(line.octets))
                if row.file.first != "/" { row.file = folder + row.file }
                return .success(row)
            } catch DecodingError.typeMismatch(_, let context) where !context.codingPath.isEmpty {
                return .failure(
                    Problem(
                        description:
                            "\(path):\(line.number): \"\(context.codingPath[0].stringValue)\" has the wrong type"
                    ))
            } catch {
                return .failure(
                    Problem(description: "\(path):\(line.number): expected a JSON object with \"file\""))
            }
        }
    }

    package static func refuseOutlookFile(_ saved: [UInt8], at path: String) throws(Problem) {
        guard saved.starts(with: outlookSignature) else { return }
        throw Problem(description: "\(path): this is an Outlook or Office file; save the message as .eml")
    }

    /// Reads the file. Without `date`, the time of receipt comes from the header, so that old mail scores as it did then.
    package func message(now: Timestamp) throws(Problem) -> ExaminedMessage {
        var context = try context(now: now)
        let saved: [UInt8]
        if let known = self.saved { saved = known } else { saved = Self.text(of: try Self.read(file)) }
        try Self.refuseOutlookFile(saved, at: file)
        guard saved.contains(where: { $0 > 0x20 }) else {
            throw Problem(description: "\(file): the file is empty; save the message again, with its header")
        }
        guard !Self.hasSeveralMessages(saved) else {
            throw Problem(
                description: "\(file): this mbox has several messages; give it as an argument, not in --list")
        }
        let octets = MessageOctets(saved: saved)
        let view = MessageView(octets)
        if date == nil { context.receivedAt = min(view.newestHop?.date ?? view.date ?? now, now) }
        var message = ExaminedMessage(context: context, octets: octets, view: view)
        message.wasAuthenticated = auth
        return message
    }

    /// A saved file in UTF-8 if it was UTF-16, and with LF if its lines end with CR alone, as on old Macs.
    ///
    /// In any other file, a CR alone is part of the message.
    package static func text(of file: [UInt8]) -> [UInt8] {
        let octets = FileText.unwrapped(file)
        return octets.dropLast().contains(0x0A) || !octets.dropLast(2).contains(0x0D)
            ? octets : octets.map { $0 == 0x0D ? 0x0A : $0 }
    }

    static func hasSeveralMessages(_ octets: [UInt8]) -> Bool { messages(inMbox: octets).count > 1 }

    /// In an mbox, each message begins with a line such as `From anna@example.org Mon Jan  5 10:00:00 2026`.
    ///
    /// Any other file is one message.
    package static func messages(inMbox octets: [UInt8]) -> [ArraySlice<UInt8>] {
        func isTime(_ word: ArraySlice<UInt8>) -> Bool {
            word.count == 8 && word.split(separator: 0x3A).count == 3
        }
        guard octets.starts(with: "From ".utf8) else { return [octets[...]] }
        let starts = octets.split(separator: 0x0A).dropFirst().filter { line in
            line.starts(with: "From ".utf8) && line.split(separator: 0x20).contains(where: isTime)
        }.map(\.startIndex)
        return zip([0] + starts, starts + [octets.count]).map { octets[$0..<$1] }
    }

    private func context(now: Timestamp) throws(Problem) -> MailContext {
        guard abs(date ?? 0) < 1e12 else {
            throw Problem(description: "\(file): \"date\" must be in seconds since 1970")
        }
        var context = MailContext(receivedAt: date.map { Timestamp(seconds: Int64($0)) } ?? now)
        // Lists are made from the headers of real mail, so a malformed value counts as not known.
        context.client = ip.flatMap { IPAddress($0) }
        if let helo, !helo.isEmpty { context.helloName = helo }
        if let rdns, !rdns.isEmpty, rdns != "unknown" {
            context.reverseName = .confirmed(Domain(rdns).name)
        } else if rdns != nil, context.client != nil {
            context.reverseName = .missing
        }
        context.reversePath =
            from == "" || from == "<>" ? .null : from.flatMap(Mailbox.init(written:)).map { .mailbox($0) }
        context.recipients = rcpt.compactMap(Mailbox.init(written:))
        return context
    }

    private static func read(_ path: String) throws(Problem) -> [UInt8] {
        do throws(SmallFileError) {
            if path == "-" { return try SmallFile.read(STDIN_FILENO, limitOctets: fileOctetsLongest) }
            return try SmallFile(path).read(limitOctets: fileOctetsLongest)
        } catch {
            throw Problem(description: "\(path): \(error)")
        }
    }

    /// Mail stores keep messages with LF, but signatures cover CRLF.
    fileprivate static func withCRLF(_ octets: [UInt8]) -> [UInt8] {
        var converted: [UInt8] = []
        converted.reserveCapacity(octets.count + octets.count / 16)
        octets.withUnsafeBufferPointer { all in
            guard let base = all.baseAddress else { return }
            var (copied, position) = (0, 0)
            while let found = memchr(base + position, 0x0A, all.count - position) {
                let end = UnsafeRawPointer(found) - UnsafeRawPointer(base)
                position = end + 1
                guard end == 0 || all[end - 1] != 0x0D else { continue }
                converted += UnsafeBufferPointer(rebasing: all[copied..<end])
                converted.append(0x0D)
                copied = end
            }
            converted += UnsafeBufferPointer(rebasing: all[copied...])
        }
        return converted
    }
}

extension MessageOctets {
    /// A message from a file, in any Unicode encoding and with any line ends.
    package init(saved: [UInt8]) { self.init(ScoreRow.withCRLF(FileText.unwrapped(saved))) }
}

extension ScoreRow: Decodable {
    private enum CodingKeys: String, CodingKey { case id, file, ip, helo, rdns, from, rcpt, date, auth }

    package init(from decoder: any Decoder) throws {
        let row = try decoder.container(keyedBy: CodingKeys.self)
        file = try row.decode(String.self, forKey: .file)
        id =
            try (try? row.decode(String.self, forKey: .id)) ?? row.decodeIfPresent(Int.self, forKey: .id)?
            .description ?? file
        ip = try row.decodeIfPresent(String.self, forKey: .ip)
        helo = try row.decodeIfPresent(String.self, forKey: .helo)
        rdns = try row.decodeIfPresent(String.self, forKey: .rdns)
        from = try row.decodeIfPresent(String.self, forKey: .from)
        rcpt =
            try (try? [row.decode(String.self, forKey: .rcpt)]) ?? row.decodeIfPresent(
                [String].self, forKey: .rcpt) ?? []
        date = try row.decodeIfPresent(Double.self, forKey: .date)
        auth =
            try (try? row.decode(Bool.self, forKey: .auth))
            ?? (row.decodeIfPresent(Int.self, forKey: .auth) == 1)
    }
}

extension Mailbox {
    /// Splits `user@example.org` or `<user@example.org>`, without checking the parts.
    package init?(written text: String) {
        let text = text.utf8.first == 0x3C && text.utf8.last == 0x3E ? text.dropFirst().dropLast() : text[...]
        guard let at = text.utf8.lastIndex(of: 0x40) else { return nil }
        self.init(localPart: String(text[..<at]), domain: Domain(text[text.utf8.index(after: at)...]))
    }
}
