import FilterValues
import Foundation
import MessageAnalysis
import Testing

@testable import FileInspection

@Suite("Checks on attachments")
struct FileChecksTests {
    @Test("each kind of attachment gets its findings, and harmless ones get none")
    func table() throws {
        for line in String(decoding: try sample("cases.txt"), as: UTF8.self).split(separator: "\n")
            .dropFirst()
        {
            let cells = line.components(separatedBy: "|").map { $0.trimmingCharacters(in: .whitespaces) }
            let found = try check(cells[0], cells[1]).findings.map { $0.name.dropFirst(5) }.sorted().joined(
                separator: " ")
            #expect(found == cells[2], "\(line)")
        }
    }

    @Test("a locked Excel file is not reported as a virus or a program, but as not checked")
    func lockedDocument() throws {
        let result = try check("a.xlsx", "@locked.xlsx")
        #expect(
            result.findings.map(\.name) == ["file.encrypted-document"] && result.findings[0].hardReason == nil
        )
        #expect(result.skipped == [SkippedCheck("files", reason: "\"a.xlsx\" needs a password")])
    }

    @Test("the settings decide what is a program, and watching holds nothing")
    func settings() throws {
        var settings = FileSettings()
        (settings.blockedTypes, settings.allowedTypes, settings.onIncomplete) = (["py"], ["dll"], .hold)
        #expect(try check("a.py", "x", settings).findings.map(\.hardReason) == [.program])
        #expect(try check("a.dll", "MZ\0\0", settings).findings.isEmpty)
        #expect(try check("a.zip", "@locked.zip", settings).skipped.map(\.action) == [.hold])
        settings.mode = .watch
        let watched = try check("a.zip", "@locked.zip", settings)
        #expect(watched.skipped.map(\.action) == [.accept] && watched.findings.map(\.isWatched) == [true])
    }

    @Test("the attachments of a message share the limit on entries, and the reply carries them all")
    func entries() {
        let content =
            [0x78, 0x9F, 0x3E, 0x22, 0, 0]
            + repeatElement([2, 0x0F, 0x80, 0, 0, 1, 0, 0, 0, 0x78, 0, 0] as [UInt8], count: 300).joined()
        let found = Unpacker(name: "a", content: content, shares: 1000, magic: nil).entries
        #expect(found.count == FileLimits.entriesLeast && found[0].traits == [.exceedsLimits])
        #expect(FileEntry.decode(FileEntry.encode(found)) == found)
    }

    @Test("libmagic recognises a renamed help file")
    func magic() { #expect(Magic()?.type(of: ArraySlice("ITSF\u{3}\0\0\0`\0\0\0\u{1}\0\0\0".utf8)) == "chm") }

    @Test(
        "if the worker process fails, the file counts as not checked and gets no points",
        arguments: [
            ("exit", "exited at once"), (#"printf '\2\0\0\0no' >&0"#, "cannot start: no"),
            (#"printf '\0\0\0\0' >&0"#, "crashed"), (#"printf '\0\0\0\0long' >&0; exec cat"#, "crashed"),
            (#"printf '\0\0\0\0\1\0\0\0x' >&0; exec cat"#, "crashed"),
            (#"printf '\0\0\0\0' >&0; exec cat"#, "timed out"),
        ])
    func failure(script: String, reason: String) async {
        var settings = FileSettings()
        (settings.onFailure, settings.timeout) = (
            .tempfail, reason == "timed out" ? .milliseconds(50) : .seconds(60)
        )
        let message = view(type: "a/b; name=a.zip", [1])
        let result = await FileInspector(command: ["/bin/sh", "-c", script]).check(
            PartChoice(message, readsCodes: true), of: message, settings: settings
        ).result
        #expect(result.findings.isEmpty && result.skipped.map(\.action) == [.tempfail])
        #expect(result.skipped.first?.reason.hasSuffix(reason) == true)
    }

    @Test("a message that gets no process is deferred, although `on-failure` accepts", arguments: [0, 1])
    func overload(waitingMost: Int) async {
        let message = view(type: "a/b; name=a.zip", [1])
        let inspector = FileInspector(command: nil, processes: 0, waitingMost: waitingMost)
        let check = Task {
            await inspector.check(
                PartChoice(message, readsCodes: true), of: message, settings: FileSettings()
            ).result
        }
        if waitingMost > 0 { check.cancel() }
        #expect(await check.value.skipped.map(\.action) == [.tempfail])
    }

    @Test("the timeout counts work and hanging, but not the wait for a CPU")
    func cpuWait() throws {
        let start = ContinuousClock.now
        var time = InspectionTime(.seconds(5), from: start)
        for used in [0, 1, 4] { try time.note(waited: .seconds(4), cpuTime: .seconds(used)) }
        #expect(time.deadline == start + .seconds(8))
        #expect(throws: InspectionFailure.busy) {
            try time.note(waited: InspectionTime.extensionLongest, cpuTime: .seconds(1))
        }
    }

    @Test("an attachment over the size limit is reported and starts no process")
    func tooLarge() async {
        let (header, piece) = (Array("Content-Type: a/b\n\n\0".utf8), [UInt8](repeating: 0, count: 1 << 20))
        let octets = MessageOctets(pieceCount: FileLimits.fileOctetsLargest / piece.count + 1) {
            $0 == 0 ? header : piece
        }
        let message = MessageView(octets)
        let result = await FileInspector(command: nil).check(
            PartChoice(message, readsCodes: true), of: message, settings: FileSettings()
        ).result
        #expect(
            result.skipped.map(\.reason) == ["a file without a name was not opened: it is larger than 64 MiB"]
        )
    }

    @Test("a program is found in a fragment and in uuencoded text, also after a long text")
    func wrapped() throws {
        let inner = Array("Content-Type: a/b; name=run.bat\n\nrem".utf8)
        let fragment = try inspect(view(type: "message/partial; id=a; number=1; total=1", inner)).result
        #expect(
            fragment.findings.map(\.name) == ["file.program", "file.fragment"] && fragment.skipped.count == 1)
        for padding in [0, ViewLimits.plainOctetsLongest] {
            let text = [UInt8](repeating: 0x0A, count: padding) + (try sample("uuencoded.txt"))
            let found = try inspect(view(type: "text/plain", text)).result.findings
            #expect(found.map(\.evidence) == ["\"run.bat\" in the text has the blocked extension .bat"])
        }
        let prose = Array("begin 10 minutes before www.example.com\nand then wait\n".utf8)
        #expect(try inspect(view(type: "text/plain", prose)).result == CheckResult())
    }

    @Test(
        "a uuencoded program is found in the header section, and in a multipart without parts",
        arguments: ["", "Subject: a\n", "Content-Type: multipart/mixed; boundary=b\n\n"], ["", "\nHello\n"])
    func outsideOfParts(header: String, body: String) throws {
        let view = MessageView(
            MessageOctets(Array("\(header)begin 644 run.bat\n#:F5M\n`\nend\n\(body)".utf8)))
        #expect(try inspect(view).result.findings.map(\.name) == ["file.program-in-archive"])
        // The worker process is told this size first.
        let last = view.parts.count - 1
        #expect(view.contents(ofParts: [last], octetsMost: .max)[last]?.count == view.parts[last].sizeOctets)
        #expect(view.parts.map(\.offsetLatest) == view.parts.map(\.offsetLatest).sorted())
    }

    @Test("what the filter cannot see into is reported as not checked, and gets no points")
    func unread() throws {
        let results =
            try [check("a.pdf", "@sealed.pdf"), check("a.rtf", "{\\rtf1{\\object{\\*\\objdata 01}}}")]
            + [("text/plain", "=ybegin line=128 name=a"), ("application/pkcs7-mime", "x")].map {
                try inspect(view(type: $0, Array($1.utf8))).result
            }
        for result in results { #expect(result.findings.isEmpty && result.skipped.count == 1) }
    }

    @Test("an inline picture of an unknown format is no program, but a program that is declared as one is")
    func inlinePicture() throws {
        let type = "image/x-icon; name=partner.com"
        #expect(try inspect(view(type: type, [0, 0, 1, 0])).result.findings.isEmpty)
        #expect(
            try inspect(view(type: type, [0x4D, 0x5A, 0, 0])).result.findings.map(\.hardReason) == [.program])
    }

    private func check(
        _ name: String, _ text: String, _ settings: FileSettings = FileSettings()
    ) throws -> CheckResult {
        let content = text.hasPrefix("@") ? try sample(String(text.dropFirst())) : Array(text.utf8)
        return try inspect(view(type: "a/b; name=\"\(name)\"", content), settings).result
    }
}
