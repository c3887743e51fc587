import DNSResolution
import Foundation
import MailValues
import Testing

@Suite("The machine's hosts file")
struct SystemHostsFileTests {
    @Test("is read anew when it has changed, and may be missing")
    func changes() throws {
        let path = FileManager.default.temporaryDirectory.appending(path: "hosts-\(UUID().uuidString)").path
        defer { try? FileManager.default.removeItem(atPath: path) }
        let file = SystemHostsFile(path: path)
        #expect(file.addresses(of: "hub") == nil)
        try "10.0.0.25 hub hub.corp.example # ours\n".write(toFile: path, atomically: true, encoding: .utf8)
        #expect(file.addresses(of: "HUB.corp.example")?.map(\.description) == ["10.0.0.25"])
        #expect(file.addresses(of: "other") == nil)
        try "10.0.0.26 hub\n2001:db8::26 hub\n".write(toFile: path, atomically: true, encoding: .utf8)
        #expect(file.addresses(of: "hub")?.map(\.description) == ["10.0.0.26", "2001:db8::26"])
        try FileManager.default.removeItem(atPath: path)
        #expect(file.addresses(of: "hub") == nil)
    }
}
