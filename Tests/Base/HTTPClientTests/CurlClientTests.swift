import Foundation
import HTTPClient
import MailValues
import TestSupport
import Testing
import TransportSecurity

@Suite("HTTPS requests")
struct CurlClientTests {
    /// Prints its port. It answers a POST with the body, and a GET as the path says.
    private static let server = """
        import http.server, ssl, sys
        class Handler(http.server.BaseHTTPRequestHandler):
            def answer(self, status, body):
                self.send_response(status)
                self.send_header("Content-Type", self.headers.get("Content-Type", "Text/Plain; charset=utf-8"))
                self.send_header("Content-Length", len(body))
                self.send_header("Location", "/200/1")
                self.end_headers()
                self.wfile.write(body)
            def do_GET(self): self.answer(int(self.path.split("/")[1]), b"x" * int(self.path.split("/")[2]))
            def do_POST(self): self.answer(201, self.rfile.read(int(self.headers["Content-Length"])))
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(sys.argv[1])
        server = http.server.socketserver.TCPServer(("127.0.0.1", 0), Handler)
        server.socket = context.wrap_socket(server.socket, server_side=True)
        print(server.server_address[1], flush=True)
        server.serve_forever()
        """

    @Test("the client verifies the server, follows no redirect, and bounds the answer")
    func requests() async throws {
        let file = URL.temporaryDirectory.appending(path: "chappe-\(UUID()).pem")
        let pem = [TLSFixtures.host.key, TLSFixtures.host.certificate, TLSFixtures.authority].joined(
            separator: "\n")
        try pem.write(to: file, atomically: false, encoding: .utf8)
        defer { try? FileManager.default.removeItem(at: file) }
        let (process, output) = (Process(), Pipe())
        (process.executableURL, process.arguments) = (
            URL(filePath: "/usr/bin/env"), ["python3", "-c", Self.server, file.path]
        )
        (process.standardOutput, process.standardError) = (output, FileHandle.nullDevice)
        try process.run()
        defer { kill(process.processIdentifier, SIGKILL) }
        var line = Data()
        while line.last != 0x0A { line += try #require(try output.fileHandleForReading.read(upToCount: 1)) }
        let port = String(decoding: line.dropLast(), as: UTF8.self)
        func request(_ path: String, host: String = "mx.example.test") throws -> WebRequest {
            var request = WebRequest(
                try #require(WebAddress("https://\(host):\(port)\(path)")), addresses: [.v4(0x7F00_0001)])
            request.timeout = .seconds(600)
            return request
        }
        let client = CurlClient(authoritiesFile: file.path, userAgent: "test")

        #expect(try await client.answer(to: request("/200/65536")).body.count == 65_536)
        #expect(
            try await client.answer(to: request("/301/0"))
                == WebAnswer(status: 301, mediaType: "text/plain", body: []))
        await #expect(throws: WebError.failed(detail: "the answer is longer than 65536 bytes")) {
            try await client.answer(to: request("/200/65537"))
        }
        var post = try request("/")
        post.upload = ("a/b", [1, 0, 2])
        #expect(
            try await client.answer(to: post) == WebAnswer(status: 201, mediaType: "a/b", body: [1, 0, 2]))
        for (client, host) in [
            (client, "other.example.test"),
            (CurlClient(authoritiesFile: nil, userAgent: ""), "mx.example.test"),
        ] {
            let error = await #expect(throws: WebError.self) {
                try await client.answer(to: request("/200/1", host: host))
            }
            if case .certificateRefused = error { continue }
            Issue.record("\(host) was not refused for its certificate")
        }
        // The name is checked only after the chain, so the error shows which CA certificates were read.
        let call = HTTPCall("https://127.0.0.1:\(port)/200/1", timeout: nil, answerOctetsLongest: 1)
        for authority in [TLSFixtures.stranger.certificate, TLSFixtures.authority] {
            try authority.write(to: file, atomically: false, encoding: .utf8)
            let error = try await #require(throws: WebError.self) { try await client.send(call) }
            #expect("\(error)".contains("127.0.0.1") == (authority == TLSFixtures.authority))
        }
        client.close()
        await #expect(throws: WebError.notTried) { try await client.answer(to: post) }
    }
}
