import AdminProtocol
import ConfigurationSupport
import FilterValues
import Intake
import MailValues
import MilterAndSpamdProtocols
import NIOCore
import PeerSockets
import Telemetry
import Testing

@testable import FilterService
@testable import MilterAndRspamd

@Test(
    "rspamd's score counts within limits, and another answer is a failure",
    arguments: [
        (
            #"{"score": 8, "symbols": {"A": {"score": 1}, "B": {"score": 7}}}"#,
            "4.0: score 8.0, no action: B, A"
        ),
        (#"{"score": 900}"#, "rspamd.score 6.0"), (#"{"score": -900}"#, "rspamd.score -3.0"), ("<html>", nil),
    ])
func rspamd(body: String, finding: String?) async throws {
    let port = Loopback()
    let listener = try await PeerSocket.accept(at: port.descriptor) { socket in
        Task {
            var request: [UInt8] = []
            while !request.suffix(7).elementsEqual("\r\n0\r\n\r\n".utf8), let more = await socket.read() {
                request += more
            }
            try? await socket.write(
                Array("HTTP/1.1 200 OK\r\nContent-Length: \(body.utf8.count)\r\n\r\n\(body)".utf8))
            socket.close()
        }
    }
    defer { listener.close(promise: nil) }
    let text =
        "filter: {mode: on, timeout: 5m, model: {mode: off}, rspamd: {address: '\(port.address)', timeout: 1m, on-failure: tempfail}}"
    let part = RspamdPart()
    let filter = MailFilter(FilterEnvironment { Timestamp(seconds: 1000) }, more: [part])
    filter.adopt(try ConfigurationFixture.parse(ConfigurationFixture.text(text)))
    var context = MailContext(receivedAt: Timestamp(seconds: 1000))
    context.recipients = [Mailbox(localPart: "a", domain: Domain("b.test"))]
    let judgement = await filter.judge(MessageOctets(Array("Subject: x\r\n\r\nbody\r\n".utf8)), context)
    #expect(part.problems.count == (finding == nil ? 1 : 0))
    if let finding {
        #expect(judgement.fields.contains { "\($0.value)".contains(finding) })
    } else {
        #expect(judgement.refusal?.code == 451)
    }
}
