import Intake
import MailValues

@testable import OAuth

/// Dovecot logs nobody in before its handshake, and no token or name from a server contains a control character.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    var exchange = DovecotExchange()
    let steps = octets.split(separator: 0x0A).compactMap { try? exchange.handle(Array($0)) }
    precondition(steps.isEmpty || steps[0] == .ready, "the handshake comes first")
    let text = String(decoding: octets, as: UTF8.self)
    var shown = JSONObject(octets)?.token("access_token") ?? ""
    for token in [text, ".\(String(decoding: Base64.encode(octets), as: UTF8.self))."] {
        shown +=
            (try? OpenIDUser(idToken: token, OpenIDSettings(), nonce: "", now: Timestamp(seconds: 0)))?.name
            ?? ""
    }
    precondition(shown.utf8.allSatisfy { $0 >= 0x20 }, "tokens and names are printable")
    _ = (GroupName(text), ExternalLoginSettings.isSenderPattern(text), OAuthClient.isProtected(text))
    return 0
}
