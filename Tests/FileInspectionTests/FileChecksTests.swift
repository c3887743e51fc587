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
            + repeatElement([2, 2, 0x90, 0, 0, 0, 0, 0, 0, 0, 0] as [UInt8], count: 300).joined()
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
        let result = await FileInspector(command: ["/bin/sh", "-c", script]).check(
            [0], of: view("a.zip", [1]), settings: settings)
        #expect(result.findings.isEmpty && result.skipped.map(\.action) == [.tempfail])
        #expect(result.skipped.first?.reason.hasSuffix(reason) == true)
    }

    @Test("an attachment over the size limit is reported and starts no process")
    func tooLarge() async {
        let (header, piece) = (Array("Content-Type: a/b\n\nx".utf8), [UInt8](repeating: 0, count: 1 << 20))
        let octets = MessageOctets(pieceCount: FileLimits.fileOctetsLargest / piece.count + 1) {
            $0 == 0 ? header : piece
        }
        let result = await FileInspector(command: nil).check(
            [0], of: MessageView(octets), settings: FileSettings())
        #expect(
            result.skipped.map(\.reason) == ["a file without a name was not opened: it is larger than 64 MiB"]
        )
    }

    private func sample(_ name: String) throws -> [UInt8] {
        Array(
            try Data(
                contentsOf: URL(filePath: #filePath).deletingLastPathComponent().appending(
                    path: "../Scripts/Files/\(name)")))
    }

    private func view(_ name: String, _ content: [UInt8]) -> MessageView {
        MessageView(MessageOctets(Array("Content-Type: a/b; name=\"\(name)\"\n\n".utf8) + content))
    }

    private func check(
        _ name: String, _ text: String, _ settings: FileSettings = FileSettings()
    ) throws -> CheckResult {
        let content = text.hasPrefix("@") ? try sample(String(text.dropFirst())) : Array(text.utf8)
        let view = view(name, content)
        var checks = FileChecks(settings)
        checks.examine(view)
        if FileChecks.partsToOpen(in: view) == [0] {
            checks.examine(.success(Unpacker(name: name, content: content).entries), name: name)
        }
        return checks.result
    }
}
