import AdminProtocol
import Foundation
import NodeConfiguration
import Testing

@testable import chappe

@Suite("chappe config check")
struct ConfigCommandTests {
    @Test("a file that is not there is an error that names it")
    func missing() throws {
        let run = try CommandRun.here(["config", "check", "/nowhere/chappe.yaml"])
        #expect(run.outcome == .refused)
        #expect(run.output.hasPrefix("/nowhere/chappe.yaml: error: "))
    }

    @Test("the example is printed unchanged")
    func example() throws {
        let run = try CommandRun.here(["config", "example"])
        #expect(run.outcome == .ok && run.output == ExampleFile.text)
    }

    @Test("what is in force is shown in the form of a file, or as JSON")
    func shows() throws {
        let path = FileManager.default.temporaryDirectory.appending(path: "chappe-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        let text = """
            hostname: mx.example.org
            postmaster: postmaster@example.org
            listeners: [{kind: inside, address: "127.0.0.1:2525"}]
            limits: {errors: 7, hops: 100}
            """
        try Data(text.utf8).write(to: URL(filePath: path))
        let changed = try CommandRun.here(["config", "show", "--changed", path])
        #expect(
            changed.output == """
                hostname: mx.example.org
                postmaster: postmaster@example.org
                limits:
                  errors: 7
                listeners:
                - kind: inside
                  address: ['127.0.0.1:2525']

                """)
        let all = try CommandRun.here(["config", "show", path])
        #expect(all.outcome == .ok && all.output.contains("  hops: 100\n"))
        let json = try CommandRun.here(["config", "show", "--changed", "-o", "jsonl", path])
        #expect(json.output.contains(#"{"isDefault":false,"name":"limits.errors","values":["7"]}"#))
    }

    @Test(
        "of a file with a relative path, absolute paths are shown, so that the result is good in any folder")
    func showsAbsolutePaths() throws {
        let manager = FileManager.default
        let folder = manager.temporaryDirectory.appending(path: "chappe-\(UUID().uuidString)").path
        try manager.createDirectory(atPath: "\(folder)/conf", withIntermediateDirectories: true)
        defer { try? manager.removeItem(atPath: folder) }
        let text = """
            hostname: mx.example.org
            postmaster: postmaster@example.org
            listeners: [{kind: inside, address: "127.0.0.1:2525"}]
            relay: {domains: {example.org: {recipients: {file: staff.csv}}}}
            """
        try Data(text.utf8).write(to: URL(filePath: "\(folder)/conf/c.yaml"))
        try Data("anna@example.org\n".utf8).write(to: URL(filePath: "\(folder)/conf/staff.csv"))
        let working = manager.currentDirectoryPath
        let up = working.split(separator: "/").map { _ in ".." }.joined(separator: "/")
        let relative = (up.isEmpty ? "" : up) + folder
        let shown = try CommandRun.here(["config", "show", "--changed", relative + "/conf/c.yaml"])
        #expect(shown.outcome == .ok, "\(shown.errors)")
        #expect(
            shown.output.contains(" file: /") && shown.output.contains("/conf/staff.csv\n"), "\(shown.output)"
        )
        try Data(shown.output.utf8).write(to: URL(filePath: "\(folder)/conf/full.yaml"))
        let again = try CommandRun.here(["config", "show", "--changed", relative + "/conf/full.yaml"])
        #expect(again.outcome == .ok && again.output == shown.output, "\(again.errors)")
    }

    @Test("a file that cannot be used is not shown, and the reason is told")
    func showsNothing() throws {
        let run = try CommandRun.here(["config", "show", "--changed", "/nowhere/chappe.yaml"])
        #expect(run.outcome == .refused && run.output.isEmpty)
        #expect(run.errors.contains("/nowhere/chappe.yaml") && run.errors.contains("cannot be read"))
    }

    @Test("findings are written so that editors jump to the line")
    func findings() {
        let report = ConfigurationReport(
            path: "c.yaml",
            findings: [
                .init(.error, line: 12, column: 3, "no such key\u{7}"), .init(.warning, "no trust anchor"),
            ])
        #expect(
            ReportPage.lines(report) == [
                "c.yaml:12:3: error: no such key\u{FFFD}", "c.yaml: warning: no trust anchor",
            ])
        #expect(ReportPage.lines(.init(path: "c.yaml", findings: [])) == ["c.yaml: nothing is wrong"])
    }
}
