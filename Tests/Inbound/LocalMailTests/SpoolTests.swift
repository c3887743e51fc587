import Glibc
import LocalSubmission
import MailValues
import SMTPProtocol
import SmallFiles
import TestSupport
import Testing

@testable import LocalMail

@Suite("The spool of sendmail")
struct SpoolTests {
    private static let message = Submission(
        sender: nil, recipients: [.init(mailbox: Mailbox(localPart: "root", domain: Domain("")))],
        content: Array("Subject: x\r\n\r\n".utf8))
    /// Nothing listens on this port.
    private static let nowhere = InsideAddress(address: .v4(0x7F00_0001), port: 1)
    private static var now: Timestamp { Timestamp(seconds: Int64(time(nil))) }

    private func user(of content: Spool.Content) -> UInt32? {
        if case .message(let entry) = content { entry.user } else { nil }
    }

    @Test("a message is read back whole, and only its owner and the directory's group can read the file")
    func added() throws {
        try withFolder { folder in
            let spool = Spool(path: folder)
            try spool.add(Self.message)
            let name = try #require(names(in: folder).first)
            guard case .message(let entry) = spool.read(name) else {
                Issue.record("the file is no message")
                return
            }
            var status = stat()
            #expect(entry.submission == Self.message && entry.user == geteuid())
            #expect(stat(spool.path(of: name), &status) == 0 && status.st_mode & 0o7777 == 0o640)
        }
    }

    @Test("only the node can name another user in a file", .enabled(if: geteuid() == 0))
    func identity() throws {
        try withFolder { folder in
            let spool = Spool(path: folder)
            try spool.keep(Self.message, of: 1001, as: "a")
            #expect(user(of: spool.read("a")) == 1001)
            #expect(chown(spool.path(of: "a"), 1002, .max) == 0)
            #expect(user(of: spool.read("a")) == 1002)
        }
    }

    @Test("links, pipes and files that others can write are never sent")
    func unusable() throws {
        try withFolder { folder in
            let spool = Spool(path: folder)
            for name in ["plain", "linked", "open"] { try spool.keep(Self.message, of: 1, as: name) }
            #expect(symlink("plain", spool.path(of: "symbolic")) == 0)
            #expect(link(spool.path(of: "linked"), spool.path(of: "hard")) == 0)
            #expect(mkfifo(spool.path(of: "pipe"), 0o640) == 0 && chmod(spool.path(of: "open"), 0o666) == 0)
            #expect(names(in: folder).filter { user(of: spool.read($0)) != nil } == ["plain"])
        }
    }

    @Test(
        "a message stays while the node accepts no mail, and the status says why", arguments: [nil, nowhere])
    func waits(address: InsideAddress?) throws {
        try withFolder { folder in
            let (spool, pickup) = (Spool(path: folder), SpoolPickup())
            try spool.add(Self.message)
            #expect(pickup.take(from: spool, to: address, now: Self.now).isEmpty)
            #expect(names(in: folder).count == 1)
            #expect(pickup.notes.first?.hasPrefix("messages from sendmail wait in the spool (1): ") == true)
        }
    }

    @Test(
        "a file that was never completed is not sent, and is removed after a day; one of a newer version stays"
    )
    func leftovers() throws {
        try withFolder { folder in
            let (spool, pickup) = (Spool(path: folder), SpoolPickup())
            try SmallFile(spool.path(of: "half")).create(with: Self.message.octets)
            try SmallFile(spool.path(of: "newer")).replace(with: Array("chappe-spool 2\n".utf8), mode: 0o640)
            _ = pickup.take(from: spool, to: Self.nowhere, now: Self.now)
            #expect(names(in: folder) == ["half", "newer"])
            let later = Self.now + SpoolPickup.incompleteLongest + .seconds(2)
            _ = pickup.take(from: spool, to: Self.nowhere, now: later)
            #expect(
                names(in: folder) == ["newer"] && pickup.notes.first?.hasSuffix("a newer version") == true)
        }
    }
}
