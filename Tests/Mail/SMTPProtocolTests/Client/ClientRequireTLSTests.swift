import MailValues
import Testing

@testable import SMTPProtocol

@Suite("The parameter REQUIRETLS")
struct ClientRequireTLSTests {
    @Test("REQUIRETLS is sent only to a peer that offers it", arguments: [true, false])
    func sent(isOffered: Bool) {
        var transaction = OutboundTransaction(reversePath: .null, recipients: [], sizeOctets: 1)
        transaction.requiresTLS = true
        var octets: [UInt8] = []
        let peer = PeerOffer(helloText: Array((isOffered ? "mx\nrequiretls" : "mx").utf8)).capabilities
        #expect(EnvelopeCommands(peer: peer).appendMail(transaction, to: &octets))
        #expect(octets.elementsEqual("MAIL FROM:<>\(isOffered ? " REQUIRETLS" : "")\r\n".utf8))
    }
}
