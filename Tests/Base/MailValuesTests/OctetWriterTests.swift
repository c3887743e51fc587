import MailValues
import Testing

@Suite("Writing into reserved memory")
struct OctetWriterTests {
    @Test("an array grows only by what was written, and its copy stays as it was")
    func appends() {
        let before = Array("to ".utf8)
        var octets = before
        octets.append(atMost: 100) { writer in
            writer.put(IPAddress.v4(0xC000_02FF))
            writer.put(" port ")
            writer.put(decimal: 25)
        }
        #expect(String(decoding: octets, as: UTF8.self) == "to 192.0.2.255 port 25")
        #expect(before == Array("to ".utf8))
    }

    @Test(
        "the reserved memory can be used to its end, or not at all",
        arguments: ["", "a", "Grüße aus dem Turm"])
    func fits(text: String) {
        #expect(String(atMost: text.utf8.count) { $0.put(text: text) } == text)
    }

    @Test("a write beyond the reserved memory ends the process")
    func overflows() async {
        await #expect(processExitsWith: .failure) {
            var octets: [UInt8] = []
            octets.reserveCapacity(100)
            octets.append(atMost: 2) { $0.put("abc") }
        }
    }
}
