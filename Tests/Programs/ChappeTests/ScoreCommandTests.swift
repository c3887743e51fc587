import AdminSupport
import Foundation
import Testing

@testable import chappe

@Suite("The files that `chappe score` reads")
struct ScoreCommandTests {
    private static let message =
        "From: anna@example.org\nTo: bob@example.net\nSubject: Lunch\nDate: Mon, 5 Jan 2026 10:00:00 +0000\n"
        + "Message-ID: <1@example.org>\n\nShall we meet at noon?\n"

    /// Scores `name` in a new directory with these files.
    private func score(
        _ name: String, _ files: [String: String], _ options: String...
    ) async throws -> CommandRun {
        let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)
        defer { try? FileManager.default.removeItem(at: folder) }
        for (path, text) in files {
            let file = folder.appending(path: path)
            try FileManager.default.createDirectory(
                at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
            try Data(text.utf8).write(to: file)
        }
        let arguments = ["score", "--offline", folder.appending(path: name).path] + options
        // The command waits for tasks, so it must not occupy one of their threads.
        return try await AdminHarness.blocking { try CommandRun.here(arguments) }
    }

    @Test("an empty file gets no score", arguments: ["", "\r", "\u{FEFF}\r\n"])
    func empty(text: String) async throws {
        let run = try await score("m", ["m": text])
        #expect(run.outcome == .partial && run.output.isEmpty)
    }

    @Test("a message with CR as its line end has the same score")
    func lineEnds() async throws {
        let usual = try await score("m", ["m": Self.message], "-q")
        let other = try await score("m", ["m": Self.message.replacing("\n", with: "\r")], "-q")
        #expect(usual.outcome == .ok && usual.output == other.output)
    }

    @Test("each message of an mbox or a Maildir gets its own result")
    func folders() async throws {
        let entry = "From anna@example.org Mon Jan  5 10:00:00 2026\n" + Self.message + "\n"
        let maildir = ["d/cur/1": Self.message, "d/new/2": Self.message, "d/dovecot-uidlist": "3"]
        for run in [
            try await score("m", ["m": entry + entry], "-o", "json"),
            try await score("d", maildir, "-o", "json"),
        ] {
            let rows = try JSONSerialization.jsonObject(with: Data(run.output.utf8)) as? [[String: Any]]
            #expect(run.outcome == .ok && Set((rows ?? []).compactMap { $0["id"] as? String }).count == 2)
        }
        #expect(try await score("d", ["d/.hidden": ""]).outcome == .partial)
    }
}
