import SMTPProtocol
import Testing

@Suite("XOAUTH2")
struct ClientXOAuth2Tests {
    private static let start = "dXNlcj11AWF1dGg9QmVhcmVyIHR0"

    private func play(
        token: String = "tt", offer: String = "PLAIN XOAUTH2", isAllowed: Bool = true, _ replies: String...
    )
        -> [Substring]
    {
        let target = ClientTranscript.target(
            credentials: .init(user: "u", password: token, tokenGrant: "g"), allowsClearCredentials: isAllowed
        )
        let text = (["220 x", "250-x\nS: 250 AUTH \(offer)"] + replies).map { "S: \($0)\n*\n" }.joined()
        var player = ClientPlayer(ClientTranscript(title: "", target: target, text: "> connected\n" + text))
        return Array(player.play().split(separator: "\n").filter { !$0.hasPrefix("S: ") }.dropFirst(2))
    }

    @Test("a short token is in the command, and a long one follows the 334")
    func accepted() {
        #expect(play("235 ok") == ["C: AUTH XOAUTH2 \(Self.start)AQE=", "* ready"])
        #expect(
            play(token: String(repeating: "t", count: 1502), "334", "235 ok") == [
                "C: AUTH XOAUTH2", "C: \(Self.start)\(String(repeating: "dHR0", count: 500))AQE=", "* ready",
            ])
    }

    @Test("after an error challenge the token is not sent again, and the refusal is reported")
    func refused() {
        let lines = play("334 e30=", "535 5.7.8 no")
        #expect(lines.filter { $0.contains(Self.start) }.count == 1)
        #expect(lines.contains { $0.hasPrefix("* failed refused") && $0.contains("535") })
    }

    @Test("a token is never sent as a password, or in clear without permission")
    func withheld() {
        for lines in [play(offer: "PLAIN LOGIN SCRAM-SHA-256"), play(isAllowed: false)] {
            #expect(lines.filter { $0.hasPrefix("C:") } == ["C: QUIT"])
        }
    }
}
