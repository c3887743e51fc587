import AdminSupport
import ArgumentParser
import Cryptography
import Glibc
import SmallFiles
import Testing

@testable import chappe

@Suite("chappe account")
struct AccountCommandTests {
    private func add(_ directory: String, _ arguments: [String], password: String) throws -> CommandRun {
        var output = ""
        var errors = ""
        let screen = Screen(
            output: { output += String(decoding: $0, as: UTF8.self) },
            errors: { errors += String(decoding: $0, as: UTF8.self) }, now: CommandRun.now)
        let command = try Chappe.parseAsRoot(
            ["account", "add", "--iterations", "4096", "--file", "\(directory)/accounts"] + arguments)
        guard let command = command as? AccountAddCommand else {
            return CommandRun(outcome: .usage, output: "", errors: "another command")
        }
        let outcome = Complaint.caught(on: screen) { try command.perform(on: screen) { password } }
        return CommandRun(outcome: outcome, output: output, errors: errors)
    }

    @Test("changes that are made while `add` waits for the password are kept")
    func meanwhile() async throws {
        try await AdminHarness.inDirectory { directory throws in
            let file = ["--file", "\(directory)/accounts"]
            #expect(try add(directory, ["old", "--no-sender"], password: "one").outcome == .ok)
            let slow = try Chappe.parseAsRoot(
                ["account", "add", "--iterations", "4096", "slow", "--no-sender"] + file)
            let screen = Screen(output: { _ in }, errors: { _ in }, now: CommandRun.now)
            let outcome = try (slow as? AccountAddCommand)?.perform(on: screen) {
                _ = try add(directory, ["quick", "--no-sender"], password: "two")
                _ = try CommandRun.here(["account", "rm", "old"] + file)
                return "three"
            }
            #expect(outcome == .ok)
            #expect(try CommandRun.here(["account", "ls", "-q"] + file).output == "quick\nslow\n")
        }
    }

    @Test("add, change, list and remove work on a file that its owner alone may read")
    func life() async throws {
        try await AdminHarness.inDirectory { directory throws in
            let file = ["--file", "\(directory)/accounts"]
            #expect(
                try add(directory, ["Alice", "--sender", "@example.org"], password: "one").outcome == .ok)
            #expect(
                try add(directory, ["bob", "--sender", "bob@example.org"], password: "two").outcome == .ok)
            #expect(try add(directory, ["alice"], password: "three").output.hasPrefix("alice changed"))
            var entry = stat()
            #expect(stat("\(directory)/accounts", &entry) == 0 && entry.st_mode & 0o777 == 0o600)

            let list = try CommandRun.here(["account", "ls"] + file)
            #expect(
                list.output == """
                    NAME   SENDERS          ROUNDS
                    alice  @example.org       4096
                    bob    bob@example.org    4096

                    """)
            let accounts = try AccountFileOptions.parse(file).load()
            #expect(accounts[0].verifier.accepts(password: Array("three".utf8)))
            #expect(!accounts[0].verifier.accepts(password: Array("one".utf8)))

            #expect(try CommandRun.here(["account", "rm", "ALICE"] + file).outcome == .ok)
            #expect(try CommandRun.here(["account", "rm", "alice"] + file).outcome == .notFound)
            #expect(try CommandRun.here(["account", "ls", "-q"] + file).output == "bob\n")
        }
    }

    @Test(
        "a file that root creates belongs to the node's user, and one that is there keeps its owner",
        .enabled(if: geteuid() == 0 && getpwnam("nobody") != nil))
    func owner() async throws {
        try await AdminHarness.inDirectory { directory throws in
            let nobody = try #require(getpwnam("nobody")).pointee.pw_uid
            let config = "\(directory)/chappe.yaml"
            // As before the first account: the file that the configuration names is missing.
            let text = """
                hostname: mx.example.org
                postmaster: postmaster@example.org
                user: nobody
                authentication: {accounts: accounts}
                """
            let file = try #require(fopen(config, "w"))
            fputs(text, file)
            fclose(file)
            let anna = ["anna", "--sender", "@example.org", "--config", config]
            #expect(try add(directory, anna, password: "one").outcome == .ok)
            var entry = stat()
            #expect(stat("\(directory)/accounts", &entry) == 0)
            #expect(entry.st_uid == nobody && entry.st_mode & 0o777 == 0o600)
            #expect(chown("\(directory)/accounts", 0, 0) == 0)
            #expect(try add(directory, anna, password: "two").outcome == .ok)
            #expect(stat("\(directory)/accounts", &entry) == 0 && entry.st_uid == 0)
        }
    }

    @Test("--config selects the configured account file, also before it exists, unless --file is given")
    func configured() async throws {
        try await AdminHarness.inDirectory { directory throws in
            let config = SmallFile("\(directory)/chappe.yaml")
            defer { try? config.remove() }
            func path(_ more: [String] = []) throws -> String? {
                let command = try Chappe.parseAsRoot(
                    ["account", "add", "anna", "--config", config.path] + more)
                return (command as? AccountAddCommand)?.file.path
            }
            try config.replace(with: Array("authentication: {accounts: logins}".utf8))
            #expect(try path() == "\(directory)/logins")
            #expect(try path(["--file", "/etc/chappe/accounts"]) == "/etc/chappe/accounts")
            try config.replace(with: Array("hostname: mx.example.org".utf8))
            #expect(throws: (any Error).self) { try path() }
        }
    }

    @Test("a new account wants senders, and a password that is one")
    func refused() async throws {
        try await AdminHarness.inDirectory { directory throws in
            #expect(try add(directory, ["alice"], password: "one").outcome == .usage)
            #expect(
                try add(directory, ["alice", "--sender", "@example.org"], password: "").outcome == .usage)
            #expect(
                try add(directory, ["a b", "--sender", "@example.org"], password: "one").outcome == .usage)
            #expect(access("\(directory)/accounts", F_OK) != 0)
        }
    }

    @Test("--no-sender makes an account without senders, which a new password leaves so")
    func noSender() async throws {
        try await AdminHarness.inDirectory { directory throws in
            #expect(try add(directory, ["vera", "--no-sender"], password: "one").outcome == .ok)
            #expect(try add(directory, ["vera"], password: "two").outcome == .ok)
            #expect(
                try AccountFileOptions.parse(["--file", "\(directory)/accounts"]).load().map(\.senders) == [
                    []
                ])
            #expect(try add(directory, ["web@example.org", "--no-sender"], password: "one").outcome == .ok)
            let accounts = try AccountFileOptions.parse(["--file", "\(directory)/accounts"]).load()
            #expect(accounts.last?.senders == ["none"])
            #expect(
                try CommandRun.here(["account", "add", "vera", "--no-sender", "--sender", "*"]).outcome
                    == .usage)
        }
    }

    @Test("senders that can be none are a mistake of usage", arguments: ["", "a b", "a@", "a,b@example.org"])
    func senders(_ sender: String) throws {
        #expect(try CommandRun.here(["account", "add", "alice", "--sender", sender]).outcome == .usage)
    }

    @Test("a file that others may read is refused, with what to do")
    func notPrivate() async throws {
        try await AdminHarness.inDirectory { directory throws in
            let path = "\(directory)/accounts"
            close(open(path, O_CREAT | O_WRONLY, 0o600))
            chmod(path, 0o644)
            let run = try CommandRun.here(["account", "ls", "--file", path])
            #expect(run.outcome == .refused && run.errors.contains("chmod 600"))
        }
    }
}
