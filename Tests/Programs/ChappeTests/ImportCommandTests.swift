import ConfigurationImport
import Foundation
import NodeConfiguration
import Testing

@testable import chappe

@Suite("chappe import")
final class ImportCommandTests {
    private let folder = FileManager.default.temporaryDirectory.appending(path: "chappe-\(UUID().uuidString)")
        .path

    private static let main = """
        myhostname = mx.example.org
        mynetworks = !10.0.0.1 10.0.0.0/30 [::1]/128
        relay_domains = a.example b.example
        relay_recipient_maps = hash:$config_directory/recipients
        transport_maps = hash:/nowhere/postfix/transport
        relayhost = [smart.example]:587
        smtp_sasl_auth_enable = yes
        smtp_sasl_password_maps = static:"me[#:hunter2
        smtp_tls_security_level = secure
        smtpd_tls_cert_file = $config_directory/recipients
        alias_maps = inline:{root=anna@a.example, null=root}
        message_size_limit = 0
        header_size_limit = 1
        maximal_backoff_time = 9w
        delay_warning_time = 0
        """

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try write("main.cf", Self.main)
        try write("recipients", "anna@a.example x\n*@b.example x")
        try write("transport", "a.example lmtp:inet:10.0.0.2\nc.example error:\"a\": #b\n\u{1B}[2J x")
    }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    @discardableResult
    private func write(_ name: String, _ text: String) throws -> String {
        try Data(text.utf8).write(to: URL(filePath: "\(folder)/\(name)"))
        return "\(folder)/\(name)"
    }

    @Test("the output is a configuration, and the list goes to standard error")
    func prints() throws {
        let run = try CommandRun.here(["import", "postfix", folder])
        let configuration = try Configuration.parse(run.output)
        #expect(
            run.outcome == .ok && configuration.credentials.isEmpty && configuration.tls.certificates.isEmpty)
        #expect(run.output.contains(#"networks: [10.0.0.2/31, 10.0.0.0, "::1"]"#))
        #expect(run.errors.contains("transport:1: transport_maps: routes: a.example"))
        #expect(run.errors.contains("so the import read \(folder)/transport"))
        for text in ["hunter2", "\u{1B}"] { #expect(!(run.output + run.errors).contains(text)) }
    }

    @Test("--into stores the password in a private file, and replaces no configuration")
    func writes() throws {
        let arguments = ["import", "postfix", folder + "/main.cf", "--into", folder + "/new"]
        let run = try CommandRun.here(arguments)
        let path = try #require(
            try Configuration.load(path: folder + "/new/chappe.yaml").credentials["smart-example"]
        ).passwordFile
        #expect(ConfigurationFiles.system.secret(path) == "hunter2" && !run.output.contains("hunter2"))
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder + "/new/tls").isEmpty)
        let again = try CommandRun.here(arguments)
        #expect(again.outcome == .refused && again.errors.contains("chappe.yaml exists"))
    }

    @Test("--root without a path reads etc/postfix below that directory")
    func root() throws {
        try FileManager.default.createDirectory(
            atPath: folder + "/etc/postfix", withIntermediateDirectories: true)
        try write("etc/postfix/main.cf", "myhostname = old.example.org")
        let run = try CommandRun.here(["import", "postfix", "--root", folder])
        #expect(run.outcome == .ok && run.output.contains("hostname: old.example.org"))
    }

    @Test("of the gateway's directory, only the settings and own scores are read")
    func gateway() throws {
        #expect(try CommandRun.here(["import", "pmg", folder]).errors.contains("has no pmg.conf"))
        try write("pmg.conf", "section: spamquar\n\tlifetime 30")
        try write("custom.cf", "score SPF_FAIL 2")
        let run = try CommandRun.here(["import", "pmg", folder])
        #expect(run.output.contains("retention: 30d") && run.output.contains("spf.fail: 2"))
        #expect(!run.errors.contains("main.cf"))
    }

    @Test("a failed import leaves no password behind")
    func cleansUp() throws {
        try write("main.cf", Self.main + "\nsmtp_helo_name = ${")
        let run = try CommandRun.here(["import", "postfix", folder, "--into", folder + "/new"])
        #expect(
            run.outcome == .refused && run.output.isEmpty && run.errors.contains("main.cf:16: smtp_helo_name")
        )
        #expect(try FileManager.default.contentsOfDirectory(atPath: folder + "/new/secrets").isEmpty)
    }

    @Test("JSON has the configuration and each setting")
    func json() throws {
        let run = try CommandRun.here(["import", "postfix", folder, "-o", "json"])
        let document = try #require(
            try JSONSerialization.jsonObject(with: Data(run.output.utf8)) as? [String: Any])
        let names = (document["settings"] as? [[String: Any]] ?? []).compactMap { $0["setting"] as? String }
        #expect(
            Set(names).isSuperset(
                of: Self.main.split(separator: "\n").map { String($0.prefix { $0 != " " }) }))
        #expect(
            document["configuration"] as? String
                == (try CommandRun.here(["import", "postfix", folder, "-q"]).output))
    }

    @Test("the import knows the shipped DNS lists, and the zones that a configuration refuses")
    func lists() throws {
        let shipped = try String(contentsOfFile: ShippedFiles.folder + "/lists.yaml", encoding: .utf8)
        let unusable = shipped.components(separatedBy: "\nunusable:\n")[1].components(separatedBy: "\n\n")[0]
        #expect(
            unusable.split(separator: "\n").map { String($0.dropFirst(2).prefix { $0 != ":" }) }
                == PostfixImport.unusableZones)
        try write(
            "main.cf",
            "postscreen_dnsbl_sites = bl.example \(PostfixImport.shippedLists.keys.joined(separator: " "))")
        let run = try CommandRun.here(["import", "postfix", folder])
        #expect(run.outcome == .ok && run.output.contains("zen: on"))
    }

    @Test("limits of KumoMTA and PowerMTA load as the section `pace`", arguments: ["kumomta", "powermta"])
    func pace(_ server: String) throws {
        let corpus =
            URL(filePath: #filePath).deletingLastPathComponent().path + "/../../Fuzz/Corpora/FuzzImports/"
        let run = try CommandRun.here(["import", server, corpus + server])
        let base =
            "hostname: mx.example.org\npostmaster: a@example.org\nlisteners: [{kind: mx, address: 127.0.0.1:25}]\n"
        let settings = try Configuration.parse(base + run.output)
        #expect(run.output.contains("connections: 5") && run.output.contains("for: 2h"))
        #expect(!settings.delivery.providers.isEmpty)
    }
}
