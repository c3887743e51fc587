import AdminProtocol
import SmallFiles
import TestSupport
import Testing

@testable import EtcdService

@Suite("What members, etcd and the disk tell a node")
struct EtcdInputTests {
    @Test("a card keeps one certificate and no key, and its text is printable")
    func cleansCard() throws {
        let pair = try #require(EtcdCertificate.make(address: "2001:db8::1"))
        var card = EtcdCard.of(.voter)
        (card.address, card.certificate, card.problem) = (
            "2001:DB8:0::1", pair + pair, "a\u{1B}\n" + String(repeating: "b", count: 500)
        )
        let read = try #require(EtcdCard(octets: card.octets))
        #expect(read.peerURL == "https://[2001:db8::1]:7952")
        #expect(pair.hasPrefix(read.certificate + "-----BEGIN PRIVATE KEY"))
        #expect(
            read.problem?.hasPrefix("a??b") == true && read.problem?.count == EtcdCard.problemOctetsLongest)
    }

    @Test("a card with a bad address, a bad certificate or too many octets is refused")
    func refusesCard() throws {
        var good = EtcdCard.of(.voter)
        good.certificate = try #require(EtcdCertificate.make(address: good.address))
        var cards = [good, good, good]
        cards[0].address = "192.0.2.1/x\","
        cards[1].certificate = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"
        cards[2].problem = String(repeating: "a", count: EtcdCard.octetsLongest)
        #expect(cards.compactMap { EtcdCard(octets: $0.octets) } == [])
        #expect(EtcdCard(octets: good.octets) != nil)
    }

    @Test("a node keeps its certificate until its address changes")
    func keepsCertificate() throws {
        try withFolder { path in
            let folder = EtcdFolder(path: path)
            let certificates = try ["192.0.2.1", "192.0.2.1", "192.0.2.2"].map(folder.certificate)
            #expect(certificates[0] == certificates[1] && certificates[1] != certificates[2])
            #expect(try !SmallFile(folder.ownFile).read(limitOctets: 4096, isSecret: true).isEmpty)
            try folder.write(Array(certificates[2].utf8), to: folder.ownFile)
            #expect(try folder.certificate(for: "192.0.2.2") != certificates[2], "its key is gone")
        }
    }

    @Test("the first form of the stored book is read, and a damaged one is named")
    func readsBook() throws {
        try withFolder { path in
            let folder = EtcdFolder(path: path)
            #expect(try folder.readBook() == nil)
            let card =
                #"{"role":"voter","address":"192.0.2.1","port":7951,"certificate":"","generation":7,"isFounding":false}"#
            let text =
                #"{"membership":"m","role":"joining","generation":7,"startsAt":5,"cards":{"b":\#(card)}}"#
            try folder.write(Array(text.utf8), to: path + "/cluster.json")
            #expect(
                try folder.readBook()
                    == EtcdBook(
                        membership: "m", role: .joining, generation: 7, startsAt: 5, cards: ["b": .of(.voter)]
                    ))
            try folder.write(Array(text.utf8.dropLast()), to: path + "/cluster.json")
            #expect(
                #expect(throws: EtcdFailure.self) { try folder.readBook() }?.description.contains(
                    "cluster.json is damaged") == true)
        }
    }

    @Test("etcd's list of members is read whole or not at all")
    func readsMembers() throws {
        func members(_ list: String) throws -> [EtcdMember] {
            try EtcdAPI.members(in: Array(#"{"header":{},"members":[\#(list)]}"#.utf8))
        }
        let learner = #"{"ID":"18446744073709551615","peerURLs":["https://a:1"],"isLearner":true}"#
        #expect(
            try members(learner) == [EtcdMember(id: .max, name: "", peerURL: "https://a:1", isLearner: true)])
        for list in ["", learner + #",{"ID":"x","peerURLs":[]}"#, "7"] {
            #expect(throws: EtcdFailure.self) { try members(list) }
        }
    }

    @Test(
        "the cause of etcd's end is found in its log",
        arguments: [
            (
                #"{"level":"warn","msg":"a"}"# + "\n"
                    + #"{"level":"fatal","msg":"b","error":"address in use"}"#, "address in use"
            ),
            ("panic: tocommit(9) is out of range\n\ngoroutine 1:", "panic: tocommit(9) is out of range"),
            (#"{"level":"warn","msg":"a"}"#, nil),
        ])
    func findsCause(log: String, cause: String?) { #expect(EtcdProcess.cause(in: log) == cause) }
}
