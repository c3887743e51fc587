import ClusterInterface
import FilterValues
import MailValues
import TestSupport
import Testing

@testable import BlockLists

@Suite("Local lists")
struct LocalListTests {
    @Test("a file may mix all kinds of entries and both DROP formats, also as Windows saves it")
    func entries() throws {
        let digest = String(repeating: "aB", count: 32)
        let text = """
            \u{FEFF}; Spamhaus DROP List\r
            198.51.100.0/24 ; SBL1\r
            {"cidr":"2001:db8::/32","sblid":"SBL2","rir":"arin"}
            {"type":"metadata","timestamp":1,"records":1}
              Bücher.example\t# a comment
            *.top
            Anna@example.org
            \(digest)  invoice.exe
            """
        let listed = [
            "198.51.100.9", "2001:db8::1", "www.xn--bcher-kva.example", "a.top", "anna@example.org", digest,
        ]
        let others = ["198.51.101.9", "example.org", "stop", "bob@example.org"]
        for octets in [Array(text.utf8), text.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }] {
            let file = try ListFile(octets)
            #expect((listed + others).filter { file.entry(for: ListSubject($0)!) != nil } == listed)
        }
    }

    @Test("a URL of URLhaus lists its page and not its host, and a hosts file lists hosts")
    func urls() throws {
        let text = """
            # URLhaus
            http://Files.example:80/a;b.exe
            "1","2027-01-15 08:00:00","https://192.0.2.1:8443/i","online","","malware_download","https://urlhaus.example/1"
            127.0.0.1\tlocalhost
            127.0.0.1\tbad.example
            """
        let listed = ["https://user@files.example/a;b.exe#x", "https://192.0.2.1:8443/i", "www.bad.example"]
        let others = [
            "files.example", "http://files.example/", "192.0.2.1", "127.0.0.1", "https://urlhaus.example/1",
        ]
        let file = try ListFile(Array(text.utf8))
        #expect((listed + others).filter { file.entry(for: ListSubject($0)!) != nil } == listed)
    }

    @Test(
        "an invalid entry is reported with its line",
        arguments: [
            "0.0.0.0/0", "2000::/3", "192.0.2.256", "192.0.2.0/33", "com", "<html>", "a.example OK",
            #"{"cidr":"192.0.2.0/24","sb"#,
        ])
    func invalid(_ line: String) {
        let problem = #expect(throws: FileText.Problem.self) {
            try ListFile(Array("a.example\n\(line)".utf8))
        }
        #expect(problem?.line == 2)
    }

    @Test("a file from a clock that is far ahead is copied, but does not hide a later change")
    func clockAhead() async throws {
        let cluster = FakeCluster(members: 3)
        let (list, now) = (LocalList(name: "drop"), cluster.clock.now)
        let replicas = (0..<3).map { ListReplica(list, cluster: cluster[$0]) }
        let cases = [("192.0.2.1", now + list.interval * 2, true), ("192.0.2.2", now, false)]
        for (index, (entry, modified, isListed)) in cases.enumerated() {
            cluster[index].answer(ListReplica.callName) { request, _ in
                replicas[index].piece(for: request) ?? []
            }
            replicas[index].update(try ListFile(Array(entry.utf8)), modified: modified)
            await replicas[index].synchronize(now: modified)
            await replicas[2].synchronize(now: now)
            #expect(
                replicas[2].hasContent && (replicas[2].hit(for: .host(.v4(0xC000_0201))) != nil) == isListed)
        }
    }

    @Test(
        "a file that has just been changed replaces one from a clock that is ahead, and an old file does not",
        arguments: [true, false])
    func laterChange(isFresh: Bool) async throws {
        let cluster = FakeCluster(members: 2)
        let replicas = (0..<2).map { ListReplica(LocalList(name: "drop"), cluster: cluster[$0]) }
        for (index, replica) in replicas.enumerated() {
            cluster[index].answer(ListReplica.callName) { request, _ in replica.piece(for: request) ?? [] }
        }
        for _ in 0...2 * ListReplica.replacedMost {
            cluster.clock.advance(by: .seconds(1))
            let (now, ahead) = (cluster.clock.now, cluster.clock.now + .seconds(3600))
            replicas[0].update(try ListFile(Array("192.0.2.1".utf8)), modified: ahead)
            await replicas[0].synchronize(now: ahead)
            replicas[1].update(try ListFile([]), modified: now - ListReplica.freshLongest * (isFresh ? 1 : 2))
            await replicas[1].synchronize(now: now)
            await replicas[0].synchronize(now: ahead)
            #expect(replicas.allSatisfy { ($0.hit(for: .host(.v4(0xC000_0201))) == nil) == isFresh })
        }
        #expect(
            cluster[0].values(in: .localLists).allSatisfy { $0.octets.count <= SharedValue.octetsLongest })
    }

    @Test("members copy the newest file, and refuse by it only once two of them have it")
    func sharing() async throws {
        let cluster = FakeCluster(members: 3)
        var list = LocalList(name: "drop")
        list.listing.listClass = .criminal
        let replicas = (0..<3).map { ListReplica(list, cluster: cluster[$0]) }
        for (index, replica) in replicas.enumerated() {
            cluster[index].answer(ListReplica.callName) { request, _ in replica.piece(for: request) ?? [] }
        }
        func classes(after member: Int, saves file: ListFile) async -> [ListClass?] {
            cluster.clock.advance(by: ListReplica.retryInterval)
            replicas[member].update(file, modified: cluster.clock.now)
            for replica in replicas + replicas { await replica.synchronize(now: cluster.clock.now) }
            return replicas.map { $0.hit(for: .host(.v4(0xC000_0201)))?.listing.listClass }
        }
        let large = try ListFile(
            [UInt8](repeating: 0x23, count: SharedFile.pieceOctets) + "\n192.0.2.1".utf8)
        #expect(await classes(after: 0, saves: large) == [.criminal, .other, .other])
        #expect(await classes(after: 1, saves: large) == [.criminal, .criminal, .criminal])
        #expect(await classes(after: 2, saves: try ListFile([])) == [nil, nil, nil])

        // A member that sends pieces without end.
        let piece = Array(large.octets.prefix(SharedFile.pieceOctets))
        cluster[0].answer(ListReplica.callName) { _, _ in piece }
        _ = await classes(after: 0, saves: large)
        #expect(replicas[2].row.problem == "cannot copy the file from node1: the copy is invalid")
    }
}
