import MailValues
import MilterAndSpamdProtocols
import Testing

@Suite("A spamd request")
struct SpamdRequestTests {
    @Test("is complete after its empty line")
    func complete() throws {
        let head = Array("REPORT SPAMC/1.2\r\nUser: anna\r\nContent-length:  5\r\n\r\n".utf8)
        for cut in head.indices { #expect(try SpamdRequest(Array(head[..<cut])) == nil) }
        let request = try #require(try SpamdRequest(head + [0x41]))
        #expect(request.method == .report && request.length == 5 && request.headOctets == head.count)
        #expect(request.fields["user"] == "anna")
        #expect(try SpamdRequest(Array("PING SPAMC/1.5\r\n".utf8))?.length == 0)
    }

    @Test(
        "is refused if it is malformed or its header is too long",
        arguments: [
            "\r\n", "GET / HTTP/1.1\r\n\r\n", "CHECK SPAMC/1.5\r\nContent-length: -1\r\n\r\n",
            "CHECK SPAMC/1.5\r\nContent-length: x\r\n\r\n",
            String(repeating: "x", count: SpamdRequest.headOctetsLongest),
        ])
    func malformed(text: String) {
        #expect(throws: NeighbourFailure.self) { try SpamdRequest(Array(text.utf8)) }
    }

    @Test(
        "from Exim gets a report without Content-length, which Exim cannot parse",
        arguments: [
            ("REPORT SPAMC/1.2", "Spam: True ; 9.0 / 5.0"), ("PROCESS SPAMC/1.2", "Content-length: 1"),
            ("REPORT SPAMC/1.5", "Content-length: 1\r\nSpam: True ; 9.0 / 5.0"),
        ])
    func answer(line: String, fields: String) throws {
        let request = try SpamdRequest(Array("\(line)\r\n\r\n".utf8))
        let answer = request?.answer(isSpam: true, score: "9.0", required: "5.0", body: [0x78])
        #expect(answer == Array("SPAMD/1.1 0 EX_OK\r\n\(fields)\r\n\r\nx".utf8))
    }
}
