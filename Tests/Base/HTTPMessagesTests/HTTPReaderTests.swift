import Testing

@testable import HTTPMessages

@Suite("HTTP requests and replies")
struct HTTPReaderTests {
    private func bodies(_ pieces: [[UInt8]]) throws(RequestError) -> [String] {
        var reader = HTTPReader(bodyOctetsMost: 10)
        var (bodies, hasHead) = ([String](), false)
        for piece in pieces {
            reader.take(piece)
            while true {
                if !hasHead { hasHead = try reader.head() != nil }
                guard hasHead, let body = try reader.body() else { break }
                bodies.append(String(decoding: body, as: UTF8.self))
                hasHead = false
            }
        }
        return bodies
    }

    @Test("requests with a length and in chunks are read, wherever they are cut")
    func framing() throws {
        let octets = Array(
            ("POST / HTTP/1.1\r\nContent-Length: 3\r\n\r\nabc\r\nPOST / HTTP/1.1\r\nTransfer-Encoding: Chunked\r\n\r\n"
                + "2;x=y\r\nde\r\n1\r\nf\r\n0\r\nNote: x\r\n\r\n").utf8)
        for cut in octets.indices {
            #expect(try bodies([Array(octets[..<cut]), Array(octets[cut...])]) == ["abc", "def"])
        }
    }

    @Test(
        "unclear framing and input above a limit are refused",
        arguments: [
            ("Content-Length: 1\r\nContent-Length: 2\r\n\r\n", 400), ("Content-Length: +1\r\n\r\n", 400),
            ("Content-Length : 1\r\n\r\n", 400), ("A: b\n\r\n", 400),
            ("Content-Length: 1\r\nTransfer-Encoding: chunked\r\n\r\n", 400),
            ("Content-Length: 11\r\n\r\n", 413),
            ("Transfer-Encoding: chunked\r\n\r\n6\r\nabcdef\r\n6\r\n", 413),
            ("Transfer-Encoding: chunked\r\n\r\n1\r\nab\r\n", 400),
        ])
    func refusals(rest: String, status: Int) {
        #expect(
            #expect(throws: RequestError.self) { try bodies([Array("POST / HTTP/1.1\r\n\(rest)".utf8)]) }?
                .status == status)
    }

    @Test("the head has a size limit")
    func longHead() {
        let error = #expect(throws: RequestError.self) {
            try bodies([Array(repeating: 0x41, count: HTTPReader.headOctetsLongest)])
        }
        #expect(error?.status == 431)
    }

    @Test("reads many repeated fields, and a long line in small pieces")
    func largeHead() throws {
        var reader = HTTPReader(bodyOctetsMost: 0)
        reader.take(Array(("POST / HTTP/1.1\r\n" + String(repeating: "A: b\r\n", count: 1000) + "C: ").utf8))
        for _ in 0..<10_000 {
            reader.take([0x64])
            _ = try reader.head()
        }
        reader.take(Array("\r\n\r\n".utf8))
        #expect(try reader.head()?.fields.mapValues(\.utf8.count) == ["a": 1000 * 3 - 2, "c": 10_000])
    }

    @Test("only an HTTP/1.1 client gets 100 Continue", arguments: ["1.0", "1.1"])
    func expectation(version: String) throws {
        var reader = HTTPReader(bodyOctetsMost: 0)
        reader.take(Array("POST / HTTP/\(version)\r\nExpect: 100-Continue\r\n\r\n".utf8))
        #expect(try reader.head()?.expectsContinue == (version == "1.1"))
    }

    @Test("a reply states its length, and announces the end of the connection")
    func reply() {
        let octets = HTTPReply(404, type: "text/plain", body: Array("né".utf8)).octets(isLast: true)
        #expect(
            String(decoding: octets, as: UTF8.self)
                == "HTTP/1.1 404 Not Found\r\nContent-Length: 3\r\nContent-Type: text/plain\r\nConnection: close\r\n\r\nné"
        )
    }
}
