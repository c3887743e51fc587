import Cryptography
import FilterValues
import Foundation
import MailValues
import MessageAnalysis
import Testing

/// In `Tests/Scripts/View`, a case is a title after "## ", a message, and lines after "=> ".
///
/// For each first word among those lines, the view must have exactly these lines. The word alone means none.
@Suite("The view of a message")
struct MessageViewTests {
    @Test("a field with undeclared 8-bit text is displayed in the charset of the body")
    func undeclared() {
        let rest = " =?utf-8?q?=C3=A9?=\r\nContent-Type: text/plain; charset=windows-1251\r\n\r\ntext"
        let view = MessageView(
            MessageOctets(Array("Subject: ".utf8) + [0xD1, 0xF7, 0xE5, 0xF2] + Array(rest.utf8)))
        #expect(view.displayText(of: "subject") == "Счет é")
    }

    @Test(
        "the view is the same with LF, with CRLF and in small pieces",
        arguments: ["header", "html", "links", "parts"])
    func script(name: String) throws {
        let file = URL(filePath: #filePath).deletingLastPathComponent().appending(
            path: "../../Scripts/View/\(name).txt")
        for text in ("\n" + (try String(contentsOf: file, encoding: .utf8))).components(separatedBy: "\n## ")
            .dropFirst()
        {
            let sections = text.trimmingCharacters(in: .newlines).components(separatedBy: "\n=> ")
            let lines = sections[0].components(separatedBy: "\n")
            let topics = sections.dropFirst().map { $0.prefix { $0 != " " } }
            let expected = sections.dropFirst().filter { $0.contains(" ") }
            for (lineEnd, size) in [("\n", 10_000), ("\r\n", 3)] {
                let octets = Array(lines.dropFirst().joined(separator: lineEnd).utf8)
                let view = MessageView(
                    MessageOctets(pieceCount: octets.count / size + 1) {
                        Array(octets.dropFirst($0 * size).prefix(size))
                    })
                let found = describe(view).filter { topics.contains($0.prefix { $0 != " " }) }
                #expect(found == expected, "\(lines[0])")
            }
        }
    }

    @Test("each limit that hides something is reported")
    func limits() {
        func check(_ text: String, _ name: String) {
            #expect(view(text).skipped.map(\.check) == ["message.\(name)"])
        }
        let attached = "Content-Type: message/rfc822\nContent-Disposition: attachment\n\n"
        check(repeated(ViewLimits.fieldsMost + 1) { _ in "A: b\n" }, "header")
        check(attached + "PK\u{3}\u{4}", "parts")
        check("A: " + filler(ViewLimits.headerOctetsMost), "header")
        check("From: " + filler(ViewLimits.fieldOctetsLongest + 1), "header")
        check(multipart + repeated(ViewLimits.partsMost) { _ in "--b\n\n" }, "parts")
        check(
            repeated(ViewLimits.multipartsDeepest + 1) {
                "Content-Type: multipart/mixed; boundary=\($0)\n\n--\($0)\n"
            }, "parts")
        check(repeated(ViewLimits.messagesDeepest + 1) { _ in attached }, "parts")
        check("\n" + repeated(ViewLimits.linksMost + 1) { "ftp://a\($0) " }, "links")
        check("\n" + repeated(ViewLimits.urlsMost + 1) { _ in "ftp://a " }, "links")
        #expect(MessageView(MessageOctets(pieceCount: 1) { _ in nil }).skipped.map(\.action) == [.tempfail])
    }

    @Test("padding does not hide a later text, link, host or type")
    func padding() {
        let html = "--b\nContent-Type: text/html\n\n<!--\(filler(ViewLimits.htmlOctetsLongest))\n"
        let texts = view(
            multipart + "--b\n\n\(filler(ViewLimits.plainOctetsLongest + 1))\n\(html)--b\n\n\(filler(9000))")
        #expect(
            texts.texts.map(\.source.count) == [
                ViewLimits.plainOctetsLongest, ViewLimits.htmlOctetsLongest, ViewLimits.textOctetsLeast,
            ])
        #expect(texts.defects.contains(.textNotExamined))
        let anchors = repeated(ViewLimits.linksMost) { "<b><a href=//a.example/\($0)></x>" }
        let last = view(
            "Content-Type: text/html;\(filler(9000))\n\n\(anchors)<a href=//\(filler(9000))@b.example>\(filler(900))"
        ).links.last
        #expect(last?.host?.name == "b.example")
        #expect(
            [last?.url.count, last?.shownText.count] == [
                ViewLimits.urlOctetsLongest, ViewLimits.shownOctetsLongest,
            ])
        let based = view("Content-Type: text/html\n\n<base href=//\(filler(9000))@b.example/><a href=x>")
            .links
        #expect(based.map(\.host?.name) == ["b.example"] && based[0].url.count == ViewLimits.urlOctetsLongest)
        let many = view(repeated(300) { _ in "To: a@b\nReceived: by a\n" })
        #expect(many.to.count == ViewLimits.addressesMost && many.hops.count == ViewLimits.hopsMost)
    }

    @Test("files can be read and hashed afterwards")
    func contents() {
        let file = "--b\nContent-Type: a/b\nContent-Transfer-Encoding: base64\n\nAQID\n"
        let (found, digest) = (view(multipart + file + file), SHA256.digest(of: [1, 2, 3]))
        #expect(found.contents(ofParts: [2], octetsMost: 2) == [2: [1, 2]])
        #expect(found.fileDigests() == [1: digest, 2: digest])
        #expect(found.fileDigests(of: [2]) == [2: digest])
    }

    private let multipart = "Content-Type: multipart/mixed; boundary=b\n\n"
    private func view(_ text: String) -> MessageView { MessageView(MessageOctets(Array(text.utf8))) }
    private func filler(_ count: Int) -> String { String(repeating: "x", count: count) }
    private func repeated(_ count: Int, _ text: (Int) -> String) -> String { (0..<count).map(text).joined() }

    private func describe(_ view: MessageView) -> [String] {
        var lines: [String] = []
        func add(_ topic: String, _ values: Any?...) {
            let words = values.compactMap { $0.map { "\($0)" } }.filter { !$0.isEmpty }
            if !words.isEmpty { lines.append(topic + " " + words.joined(separator: " | ")) }
        }
        func text(_ octets: some Sequence<UInt8>) -> String {
            String(decoding: octets.filter { $0 != 0x0D }.map { $0 == 0x0A ? 0x7E : $0 }, as: UTF8.self)
        }
        func flag(_ name: String, _ isSet: Bool) -> String { isSet ? name : "" }
        add("subject", view.subject)
        add("date", view.date?.rfc3339)
        for entry in view.from + view.to { add("address", entry.name, entry.address) }
        for hop in view.hops {
            add(
                "hop", hop.address, hop.helloName, hop.reverseName, hop.by, hop.recipient,
                flag("login", hop.isAuthenticated), flag("tls", hop.isEncrypted))
        }
        for part in view.parts {
            add(
                "part", part.role, part.parent, part.fileNames.joined(separator: ","), part.format,
                part.fields.first?.text, flag("enclosed", part.isEnclosed))
        }
        for part in view.texts {
            add("visible", text(part.visible))
            add("hidden", text(part.hidden))
            if let html = part.html {
                add(
                    "facts", html.imageCount, html.tinyImageCount, html.formCount, html.passwordFieldCount,
                    html.scriptCount, html.splitWordCount)
            }
        }
        for link in view.links {
            add(
                "link", link.source, link.user, link.host?.name ?? link.scheme, link.port, text(link.path),
                flag("disguised", link.isHostDisguised))
            add("shown", link.shownHost?.name)
            add("domain", link.host?.registrableDomain, link.host?.registryDomain, link.host?.decoded)
        }
        add("defects", view.defects.map(\.rawValue).sorted().joined(separator: " "))
        return lines
    }
}
