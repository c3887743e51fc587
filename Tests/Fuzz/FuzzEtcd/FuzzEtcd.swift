import MailValues

@testable import EtcdService

/// Reads the input as another member's card, as etcd's list of members, and as etcd's log.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    let now = Timestamp(seconds: 1 << 31)
    if let card = EtcdCard(octets: octets) {
        precondition(!card.peerURL.contains { "\",= ".contains($0) })
        var book = EtcdBook(membership: "fuzz")
        book.take(card, from: "other")
        book.found(after: .zero, wallTime: now, salt: 0)
        precondition(book.generation > 0)
    }
    if let members = try? EtcdAPI.members(in: octets) {
        var watch = StrayWatch()
        _ = watch.stray(among: members, cards: [:], now: now)
    }
    _ = EtcdProcess.cause(in: String(decoding: octets, as: UTF8.self))
    return 0
}
