import ConfigurationSupport
import FilterService
import FilterValues
import Foundation
import MailValues
import MessageAnalysis
import NodeConfiguration
import Testing

@Suite("Rules for QR codes and links in PDFs")
struct HiddenLinkRuleTests {
    @Test("fluent, authenticated phishing gets 5.5 points, and ordinary mail with a code less than 2")
    func scores() throws {
        let now = Timestamp(seconds: 1_800_000_000)
        let part = RulePart(FilterEnvironment { now })
        part.adopt(
            try ConfigurationFixture.parse(
                ConfigurationFixture.text("filter: {mode: on, model: {mode: off}}")))
        let script = URL(filePath: #filePath).appending(path: "../../../../Scripts/Rules/hidden-links.txt")
            .standardized
        for line in try String(contentsOf: script, encoding: .utf8).split(separator: "\n").dropFirst() {
            let cells = line.components(separatedBy: " | ")
            let octets = MessageOctets(Array((Self.header + cells[2]).utf8))
            var (view, contents) = (MessageView(octets), FileContents())
            let isPDF = cells[1].hasPrefix("pdf ")
            let url = Array(cells[1].dropFirst(isPDF ? 4 : 0).utf8)
            if isPDF { contents.links = [url] } else { contents.codes = [url] }
            contents.texts = cells.dropFirst(3).map { Array($0.utf8) }
            view.adopt(contents)
            var (context, result) = (MailContext(receivedAt: now), CheckResult())
            context.recipients = [Mailbox(localPart: "robert", domain: Domain("example.org"))]
            result.circumstances = .authenticated
            part.examine(ExaminedMessage(context: context, octets: octets, view: view), result: &result)
            let counted = result.findings.filter { !$0.silencedBy.contains(.authenticated) }
            let score = Dictionary(counted.map { ($0.cause, $0.weight) }, uniquingKeysWith: max).values
                .reduce(0, +)
            #expect(cells[0] == "bad" ? score >= 5.5 : score < 2, "\(line): \(counted.map(\.name))")
        }
    }

    private static let header = """
        From: Ann Lee <ann@sender.test>\r
        To: robert@example.org\r
        Subject: Notes\r
        Date: Fri, 15 Jan 2027 08:00:00 +0000\r
        Message-ID: <1@sender.test>\r
        MIME-Version: 1.0\r
        Content-Type: text/plain; charset=utf-8\r
        Content-Transfer-Encoding: 8bit\r
        \r

        """
}
