import HTTPMessages
import HTTPTypes
import Hummingbird
import MailValues
import NIOCore
import Synchronization
import Testing

@testable import HTTPServing

/// A client that sends its text in pieces. Each answer has the path, the field `A` and the body.
private final class EchoSession: HTTPSession {
    let limits: Limits
    let now = Timestamp(seconds: 0)
    let answers = Mutex<[String]>([])
    let idleReads = Mutex<[Bool]>([])
    private let input: Mutex<ArraySlice<UInt8>>
    private let pieceOctets: Int

    init(_ text: String, pieceOctets: Int = .max, headOctets: Int = 100) {
        limits = (headOctets, 4, .seconds(1))
        input = Mutex(ArraySlice(text.utf8))
        self.pieceOctets = pieceOctets
    }

    func read(timeout: Duration, isIdle: Bool) async -> [UInt8]? {
        idleReads.withLock { $0.append(isIdle) }
        return input.withLock { input in
            defer { input = input.dropFirst(pieceOctets) }
            return input.isEmpty ? nil : Array(input.prefix(pieceOctets))
        }
    }

    func write(head: [UInt8], body: [UInt8]) async {
        answers.withLock { $0.append(String(decoding: head[9..<12] + body, as: UTF8.self)) }
    }

    func respond(to request: Request) async throws -> Response {
        let body = String(buffer: try await request.body.collect(upTo: .max))
        return .text(request.uri.path + (request.headers["a"] ?? "") + body)
    }

    func refusal(_ error: RequestError) -> Response { Response(status: .init(code: error.status)) }
}

@Suite("HTTP on a connection of the node")
struct HTTPSessionTests {
    private static let get = "GET /g HTTP/1.1\r\n\r\n"
    private static let post = "POST / HTTP/1.1\r\n"
    private static let chunked = post + "Transfer-Encoding: chunked\r\n"
    private static let cases: [(String, [String])] = [
        ("\(get)\(post)Content-Length: 4\r\n\r\nbody\(get)", ["200/g", "200/body", "200/g"]),
        ("\(chunked)\r\n2\r\nbo\r\n2\r\ndy\r\n0\r\n\r\n", ["200/body"]),
        ("\(chunked)\r\n2\r\nbo\r\n3\r\ndys\r\n0\r\n\r\n", ["413"]),
        ("\(chunked)Content-Length: 1\r\n\r\n\(get)", ["400"]),
        ("\(post)Transfer-Encoding: gzip, chunked\r\n\r\n0\r\n\r\n", ["501"]),
        ("\(post)Content-Length: 5\r\n\r\n", ["413"]),
        ("\(post)Content-Length: \(UInt64.max)\r\n\r\n", ["413"]),
        ("\(post)A: \(String(repeating: "b", count: 77))\r\n\r\n", ["431"]),
        ("\(post)A: ü\r\na: 2\r\n\r\n", ["200/ü, 2"]),
        ("\(post)A: 1\nB: 2\r\n\r\n", ["400"]),
        ("\(get)x\r\n\r\n\(get)", ["200/g", "400"]),
        ("GET / HTTP/1.0\r\n\r\n\(get)", ["200/"]),
        ("\(post)Connection: close\r\n\r\n\(get)", ["200/"]),
        ("\(post)Connection: upgrade\r\nUpgrade: h2c\r\nContent-Length: 1\r\n\r\nb\(get)", ["200/b"]),
        ("GET http://node/g HTTP/1.1\r\n\r\n", ["200/g"]),
        ("OPTIONS * HTTP/1.1\r\n\r\n", ["400"]),
        ("CONNECT node:1 HTTP/1.1\r\n\r\n", ["400"]),
        ("HEAD / HTTP/1.1\r\n\r\n\(get)", ["200", "200/g"]),
        ("\(post)Content-Length: 4\r\n\r\nbo", []),
    ]

    @Test("the answers do not depend on how the input is cut", arguments: cases)
    func answers(text: String, expected: [String]) async {
        for pieceOctets in [1, 7, 1000] {
            let session = EchoSession(text, pieceOctets: pieceOctets)
            await session.serve()
            let answers = session.answers.withLock { $0 }
            #expect(answers == expected)
        }
    }

    @Test("the number of header fields is limited", arguments: [(0, "200/"), (1, "400")])
    func fields(extra: Int, expected: String) async {
        let fields = String(repeating: "B: c\r\n", count: HTTPConnection.fieldsMost + extra)
        let session = EchoSession(Self.post + fields + "\r\n", headOctets: 1 << 20)
        await session.serve()
        #expect(session.answers.withLock { $0 } == [expected])
    }

    @Test("a connection is idle only between requests")
    func idle() async {
        let session = EchoSession(Self.get, pieceOctets: 10)
        await session.serve()
        #expect(session.idleReads.withLock { $0 } == [true, false, true])
    }
}
