import Testing

@testable import MailValues

@Test(
    "a neighbour's address can be written as for Postfix or Sendmail",
    arguments: [
        ("inet:localhost:8891", "localhost:8891"), ("inet:8891@127.0.0.1", "127.0.0.1:8891"),
        ("inet6:[::1]:1", "[::1]:1"), ("unix:/run/m.sock", "/run/m.sock"), ("local:/m", "/m"),
        ("unix:m.sock", nil), ("host:0", nil), ("::1:25", nil), ("", nil),
        ("/" + String(repeating: "x", count: NeighbourAddress.pathOctetsLongest), nil),
    ])
func address(written: String, expected: String?) {
    #expect(NeighbourAddress(written)?.description == expected)
}
