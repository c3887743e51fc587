import ArgumentParser
import ConfigurationImport
import Foundation
import HostSystem
import MailValues
import NodeConfiguration
import Testing

@testable import chappe

@Suite("chappe setup")
final class SetupCommandTests {
    private let folder = "/tmp/chappe-setup-\(UUID())"
    private var text: String { (try? String(contentsOfFile: folder + "/chappe.yaml", encoding: .utf8)) ?? "" }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func setup(_ line: String, answer: String? = nil) throws -> CommandRun {
        let common = "setup --into \(folder) --scanner none --hostname mx.a.example --domain A.example "
        return try CommandRun.here((common + line).split(separator: " ").map(String.init), answer: answer)
    }

    @Test(
        "each role gets a short valid file, a key and the records that it needs",
        arguments: [
            ("gateway --mail-server 10.0.0.25", "A MX TXT TXT TXT PTR"), ("smarthost", "A TXT TXT TXT PTR"),
            ("smarthost --smarthost smtp.b.example:25", "TXT TXT TXT"),
            ("bulk --postmaster me@b.example", "A MX TXT TXT TXT PTR"),
        ])
    func roles(line: String, types: String) throws {
        let run = try setup(line)
        try #require(run.outcome == .ok, "\(run.errors)")
        let records = run.output.split(separator: "\n").filter { $0.contains(". IN ") }
        #expect(records.map { $0.split(separator: " ")[2] }.joined(separator: " ") == types)
        #expect(run.output.contains("._domainkey.a.example. IN TXT"))
        #expect(text.split(separator: "\n").count < 47)
        #expect(try Configuration.load(path: folder + "/chappe.yaml").checkedDomains == [Domain("a.example")])
    }

    @Test("an edited file stays unless --replace is given and the new one is valid; keys stay too")
    func replaces() throws {
        let first = try setup("smarthost")
        let before = text
        #expect(try setup("smarthost --network 10.0.0.0/24").errors.contains("--replace"))
        #expect(try setup("smarthost --replace --network 0.0.0.0/0").outcome == .refused)
        #expect(try setup("smarthost --replace --network 10.0.0.5/24").outcome == .refused)
        #expect(text == before)
        #expect(try setup("smarthost --replace --network 10.0.0.0/24").output == first.output)
        #expect(text.contains("10.0.0.0/24"))
        #expect(try String(contentsOfFile: folder + "/chappe.yaml.old", encoding: .utf8) == before)
    }

    @Test(
        "a mistake in the options is named before anything is written",
        arguments: [
            ("provider", "--certificate is missing"), ("smarthost --cluster mx1", "an IP address"),
            ("smarthost --cluster 127.0.0.1", "in /etc/chappe"),
        ])
    func mistakes(line: String, error: String) throws {
        #expect(try setup(line).errors.contains(error))
        #expect(text.isEmpty)
    }

    @Test("after a failed step, the operator gets the steps that remain")
    func remainingSteps() {
        let error = #expect(throws: Complaint.self) {
            try CommandSequence(commands: [["true"], ["false"], ["mkdir", self.folder]]).run()
        }
        #expect(error?.message.hasSuffix("run: false && mkdir \(folder)") == true)
        #expect(!FileManager.default.fileExists(atPath: folder))
    }

    @Test("the package's file and a written one offer the same mechanisms")
    func mechanisms() throws {
        _ = try setup("smarthost")
        for path in [folder + "/chappe.yaml", ShippedFiles.folder + "/start.yaml"] {
            #expect(
                Configuration.ignoringErrors(path: path)?.authentication.mechanisms
                    == AuthenticationConfiguration.mechanismsWithoutBinding)
        }
    }

    @Test("two installations on one day get different selectors")
    func selectors() throws {
        var names: Set<String> = []
        for _ in 1...2 {
            _ = try setup("smarthost")
            names.formUnion(try FileManager.default.contentsOfDirectory(atPath: folder + "/dkim/a.example"))
            try FileManager.default.removeItem(atPath: folder)
        }
        #expect(names.count == 2 && names.allSatisfy { $0.hasPrefix("rsa20270115-") })
    }

    @Test("another node changes only the host name of the copied file")
    func anotherNode() throws {
        #expect(try setup("another-node").errors.contains("first copy"))
        _ = try setup("gateway --mail-server 10.0.0.25")
        let before = text
        #expect(try setup("another-node --hostname mx2.a.example").output.contains("IN MX 10 mx2.a.example."))
        #expect(text == before.replacingOccurrences(of: "mx.a.example", with: "mx2.a.example"))
    }

    @Test(
        "a refused answer is asked for again, but not after the end of input",
        arguments: [
            (["mx", "mx.a.example", "left"], "mx.a.example"), (["a", "b", "c", "left"], nil),
            ([nil, "left"], nil),
        ] as [([String?], String?)])
    func asksAgain(typed: [String?], name: String?) throws {
        var typed = typed
        let screen = Screen(
            output: { _ in }, errors: { _ in }, question: { _ in typed.removeFirst() }, now: CommandRun.now)
        let answer = try? SetupOptions.parse([]).nodeName(Questions(screen: screen))
        #expect(answer == name)
        #expect(typed == ["left"])
    }

    @Test("the remedy for a file names the original, since the copy is removed")
    func namesOriginal() throws {
        let run = try setup(
            "smarthost --directory dc.a.example --directory-base dc=a --directory-ca /dev/null")
        #expect(run.errors.contains("-in /dev/null "))
        #expect(!run.errors.contains("directory-ca.pem"))
        #expect(!run.errors.contains("servers"))
    }

    @Test("a copy is in UTF-8, and keeps its name unless the content differs")
    func copies() throws {
        let target = try ImportFolder(folder)
        try "PEM".write(toFile: folder + "/saved", atomically: false, encoding: .utf16)
        for _ in 1...2 { #expect(try target.copy(folder + "/saved", as: "ca") == "tls/ca") }
        #expect(try target.copy("/dev/null", as: "ca") == "tls/ca.2")
        #expect(FileManager.default.contents(atPath: folder + "/tls/ca") == Data("PEM".utf8))
    }

    @Test("only a gateway uses a clamd that does not run yet")
    func scanner() {
        for role in FirstConfiguration.Role.allCases {
            let installed = SetupOptions.usualScanner(for: role) { $0.hasPrefix("/etc/") }
            #expect((installed != nil) == (role == .gateway))
            #expect(SetupOptions.usualScanner(for: role, exists: { _ in true }) != nil)
        }
    }

    @Test("an empty answer takes the default, and a missing one names its option")
    func questions() throws {
        #expect(try setup("gateway", answer: "").errors.contains("--mail-server is missing"))
        #expect(try setup("smarthost", answer: "").outcome == .ok)
        #expect(text.contains("postmaster: postmaster@a.example"))
    }
}
