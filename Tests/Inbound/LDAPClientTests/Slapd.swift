import ChildProcesses
import Foundation
import Testing
import Timers

@testable import LDAPClient

/// OpenLDAP's server on a socket file. It has the users `u0` to `u599`, whose password is `secret`.
final class Slapd {
    static let userCount = 600

    private let folder = NSTemporaryDirectory() + "/chappe-test-\(UUID())"
    private var process: ChildProcess?
    private(set) var settings = LDAPSettings(name: "company")

    init() async throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try """
        include /etc/ldap/schema/core.schema
        modulepath /usr/lib/ldap
        moduleload back_mdb
        allow bind_anon_dn
        database mdb
        suffix o=test
        directory \(folder)
        limits users size.prtotal=unlimited

        """.write(toFile: folder + "/conf", atomically: false, encoding: .utf8)
        let entries =
            [
                "o=test\nobjectClass: organization",
                "cn=staff,o=test\nobjectClass: groupOfNames\nmember: cn=u1,o=test",
            ]
            + (0..<Self.userCount).map {
                "cn=u\($0),o=test\nobjectClass: person\nsn: N\($0)\nuserPassword: secret"
            }
        try entries.map { "dn: \($0)\n\n" }.joined().write(
            toFile: folder + "/ldif", atomically: false, encoding: .utf8)
        let loading = try ChildProcess(
            ["/usr/sbin/slapadd", "-q", "-f", folder + "/conf", "-l", folder + "/ldif"], environment: nil,
            output: 2)
        try #require(loading.wait() == .exit(code: 0))
        settings.servers = ["ldapi://" + (folder + "/socket").replacing("/", with: "%2F")]
        (settings.base, settings.user, settings.password) = ("o=test", "cn=u0,o=test", "secret")
        settings.timeout = .seconds(3600)
        try await restart()
    }

    deinit { try? FileManager.default.removeItem(atPath: folder) }

    func restart() async throws {
        process = nil
        process = try ChildProcess(
            ["/usr/sbin/slapd", "-d", "0", "-f", folder + "/conf", "-h", settings.servers[0]],
            environment: nil,
            output: 2)
        while (try? await LDAPConnection(settings.servers[0], settings).perform { _ in }) == nil {
            try #require(process?.poll() == nil)
            try #require(await SharedTimer.pause(about: .milliseconds(20)))
        }
    }
}
