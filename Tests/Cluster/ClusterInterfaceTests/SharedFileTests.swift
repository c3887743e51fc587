import ClusterInterface
import MailValues
import TestSupport
import Testing

@Suite("Shared files")
struct SharedFileTests {
    private let cluster = FakeCluster(members: 2)

    @Test("an offer lasts while its owner repeats it, and ends when it is withdrawn")
    func offers() {
        let files = (0..<2).map {
            SharedFile("f", in: .localLists, lifetime: .seconds(100), cluster: cluster[$0])
        }
        for _ in 0..<10 {
            files[0].offer([1], now: cluster.clock.now)
            cluster.clock.advance(by: .seconds(20))
            #expect(files[1].offers.map(\.octets) == [[1]])
        }
        files[0].offer([2], now: cluster.clock.now)
        #expect(files[1].offers.map(\.octets) == [[2]])
        files[0].withdraw()
        #expect(files[1].offers.isEmpty)
    }

    @Test(
        "a copy has the whole file, and ends within one piece of its limit",
        arguments: [0, 1, SharedFile.pieceOctets, SharedFile.pieceOctets + 1, 3 * SharedFile.pieceOctets])
    func copies(size: Int) async throws {
        let file = (0..<size).map { UInt8($0 % 251) }
        var copy: [UInt8] = []
        let count = try await SharedFile.copy(octetsMost: SharedFile.pieceOctets + 1) {
            Array(file.dropFirst($0).prefix(SharedFile.pieceOctets))
        } write: {
            copy += $0
        }
        #expect(count == copy.count && copy == Array(file.prefix(2 * SharedFile.pieceOctets)))
    }
}
