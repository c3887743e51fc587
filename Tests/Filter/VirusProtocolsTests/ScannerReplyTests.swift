import FoundationEssentials
import MailValues
import Testing

@testable import VirusProtocols

@Suite("Scanner replies")
struct ScannerReplyTests {
    @Test("a reply means the same wherever it is cut")
    func replies() throws {
        for row in try rows("replies") {
            let octets = Array((row[1].replacing("~", with: "\r\n") + "\0").utf8)
            let meanings = Set(octets.indices.map { meaning(row[0], [octets[..<$0], octets[$0...]]) })
            #expect(meanings == [row[2]], "\(row[1])")
        }
    }

    @Test("a phishing guess or a locked Excel file is not reported as a virus")
    func classes() throws {
        for row in try rows("signatures") {
            for name in row[1].split(separator: " ") {
                let found = Signature(name).classified(overrides: ["Own.": .spam, "Own.Bad": .malware])
                #expect(found.rawValue == row[0], "\(name)")
            }
        }
    }

    @Test("an address is a path, a host or an ICAP URL")
    func addresses() throws {
        let tooLong = String(repeating: "/", count: NeighbourAddress.pathOctetsLongest + 1)
        for row in try rows("addresses") + [[tooLong, "invalid"]] {
            let found =
                switch ScannerAddress(row[0])?.socket {
                case .unix(let path): path
                case .tcp(let host, let port): "\(host) \(port)"
                case nil: "invalid"
                }
            #expect(found == row[1], "\(row[0])")
        }
    }

    @Test("replies, names and the number of reports are limited")
    func limits() {
        for (kind, limit) in [
            ("clamd", ClamdReply.octetsLongest), ("icap", ICAPResponse.headerOctetsLongest),
        ] {
            #expect(meaning(kind, [ArraySlice(repeating: 0x41, count: limit + 1)]) == "the reply is too long")
        }
        #expect(Signature(String(repeating: "A", count: 999)).name.count == Signature.octetsLongest)
        let fields = (0..<99).map { "X-Infection-Found: Threat=A\($0)\n" }.joined()
        let reports = meaning("icap", [ArraySlice("ICAP/1.0 200 OK\n\(fields)\n".utf8)]).split(separator: ",")
        #expect(reports.count == ICAPResponse.reportsMost + 1 && reports.last == " blocked")
    }

    @Test(
        "the offsets in an ICAP request are those of its HTTP headers",
        arguments: [ICAPRequest.Method.respmod, .reqmod])
    func offsets(_ method: ICAPRequest.Method) {
        let request = ICAPRequest.scan(ScannerAddress("icap://av/x")!, method: method, name: "1")
        let parts = String(decoding: request, as: UTF8.self).split(separator: "\r\n\r\n")
        let sizes = parts.map { $0.utf8.count + 4 }
        let rest =
            method == .reqmod
            ? "req-body=\(sizes[1])" : "res-hdr=\(sizes[1]), res-body=\(sizes[1] + sizes[2])"
        #expect(parts[0].hasSuffix("Encapsulated: req-hdr=0, \(rest)"))
    }

    private func rows(_ name: String) throws -> [[String]] {
        let tests = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent()
        return try String(contentsOf: tests.appending(path: "Scripts/Viruses/\(name)"), encoding: .utf8)
            .split(separator: "\n").dropFirst().map { $0.split(separator: " | ").map(String.init) }
    }

    private func meaning(_ kind: String, _ pieces: [ArraySlice<UInt8>]) -> String {
        var (clamd, icap) = (ClamdReply(number: 1), ICAPResponse())
        let isClamd = kind == "clamd" || kind == "version"
        do {
            guard try pieces.contains(where: { try isClamd ? clamd.receive($0) : icap.receive($0) }) else {
                return "unfinished"
            }
            if kind == "version" || kind == "options" {
                return try text(isClamd ? clamd.info() : icap.info())
            }
            let reports = try isClamd ? clamd.reports() : icap.reports(sentOctets: 5)
            return reports.isEmpty ? "clean" : reports.map(text).joined(separator: ", ")
        } catch { return "\(error)" }
    }

    private func text(_ report: ScanReport) -> String {
        switch report {
        case .match(let signature): "\(signature.classified()) \(signature.name)"
        case .blocked: "blocked"
        case .incomplete, .tooLarge: "incomplete"
        }
    }

    private func text(_ info: ScannerInfo) -> String {
        var words = [info.product, info.database, info.databaseDate?.milliseconds.description].compactMap {
            $0
        }
        if info.isClamAV(olderThan: "1.4") { words.append("old") }
        if info.icapMethod == .reqmod { words.append("REQMOD") }
        return words.isEmpty ? "nothing" : words.joined(separator: ", ")
    }
}
