import MailValues
import Pacing

/// Reads the input as a rate, as the stored counts of one provider, and as another node's blame.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    if let rate = Rate(String(decoding: octets, as: UTF8.self)) {
        precondition(Rate(rate.description) == rate)
    }

    var settings = PaceSettings()
    settings.limits["big"] = PaceLimits(rates: [Rate(3, milliseconds: 60_000)])
    settings.warmUpAddresses = [.v4(0xC000_0201)]
    settings.rules = [ReplyRule(name: "r")]
    settings.rules[0].blames = .domain
    var pacer = Pacer(settings)
    let (key, now) = (PaceKey(.address(.v4(0xC000_0201)), provider: "big"), Timestamp(seconds: 1 << 31))
    pacer.restore(key: Pacer.notePrefix + "mx\nbig\n192.0.2.1".utf8, note: octets, ahead: .zero, now: now)
    for record in [octets, Array("mx\nbig\nthe domain d\0r\n".utf8) + octets] {
        if let begun = pacer.adoptBlame(record, now: now) { precondition(begun.key.origin.isBlamed) }
    }
    pacer.sent(key, now: now)
    _ = pacer.row(key, now: now, ahead: .zero)
    precondition(pacer.wait(for: key, now: now + .seconds(86_401)) == nil, "a stored count must end")
    return 0
}
