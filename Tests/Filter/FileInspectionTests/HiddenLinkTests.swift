import FilterValues
import MailValues
import MessageAnalysis
import Testing

@testable import FileInspection

@Suite("QR codes and links in files")
struct HiddenLinkTests {
    private static let url = Array("https://login.example/a".utf8)

    @Test(
        "a QR code is read in each kind of picture",
        arguments: [
            "qr.png", "qr-tiny.png", "qr-clear.png", "qr-inverted.png", "qr-page.png", "qr.jpeg", "qr.gif",
            "qr.webp", "qr.bmp", "qr-fax.pdf", "qr.svg", "qr-path.svg", "qr-inks.jpeg",
            "qr-animated.webp", "qr-latin2.png", "qr-banner.png", "qr-phone.png",
        ])
    func pictures(_ name: String) throws {
        let checks = try inspect(view(type: "image/png", try sample(name)))
        #expect(checks.contents.codes == [Self.url] && checks.result == CheckResult())
    }

    @Test("a QR code is read in a data: URL of the body")
    func dataURL() throws {
        let checks = try inspect(view(type: "text/html", try sample("qr-data.html")))
        #expect(checks.contents.codes == [Self.url] && checks.result == CheckResult())
    }

    @Test(
        "a document gives its link and its text",
        arguments: [
            "qr-image.pdf", "qr-jpeg.pdf", "qr-inline.pdf", "qr-drawn.pdf", "qr-predicted.pdf", "qr.docx",
            "link.pdf",
        ])
    func documents(_ name: String) throws {
        var message = view(type: "a/b; name=\(name)", try sample(name))
        let checks = try inspect(message)
        message.adopt(checks.contents)
        #expect(message.fileLinks.map(\.url) == [Self.url] && checks.result == CheckResult())
        #expect(message.fileLinks.map(\.source) == [name == "link.pdf" ? .pdf : .qrCode])
        let words = message.fileTexts.joined().split(separator: 0x20).map {
            String(decoding: $0, as: UTF8.self)
        }
        #expect(words.joined(separator: " ") == "Scan the code to see your payslip")
    }

    @Test("only a code that a phone would open is a link")
    func kindsOfCodes() {
        var contents = FileContents()
        contents.codes = [
            "HTTPS://A.EXAMPLE/1", "b-example.com/login", "Open https://c.example now", "TICKET-17",
            "anna@example.com",
            "BCD\n002\n1\nSCT\n\nShop\nDE02120300000000202051\nEUR1\n\n\nwww.shop.example",
            "WIFI:S:a.com;P:b;;",
            "BEGIN:VCARD\nURL:https://d.example\nEND:VCARD", "otpauth://totp/a?image=https://e.example",
            "tel:+1555",
        ].map { Array($0.utf8) }
        var message = view(type: "text/plain", [])
        message.adopt(contents)
        #expect(message.fileLinks.map(\.host?.name) == ["a.example", "b-example.com", "c.example"])
    }

    @Test("banners and tracking pixels start no process, and the number of pictures is limited")
    func choice() {
        func gifs(_ width: UInt8, _ height: UInt8, count: Int = 1) -> PartChoice {
            let part = Array("--b\nContent-Type: image/gif\n\nGIF89a".utf8) + [width, 0, height, 0, 0x0A]
            return PartChoice(
                view(type: "multipart/mixed; boundary=b", Array(repeatElement(part, count: count).joined())),
                readsCodes: true)
        }
        #expect([gifs(1, 1), gifs(200, 60), gifs(16, 16), gifs(120, 120)].map(\.all.count) == [0, 0, 0, 1])
        let many = gifs(120, 120, count: FileLimits.picturesMost + 1)
        #expect(many.all.count == FileLimits.picturesMost && many.hasLeftOut)
    }

    @Test("a TIFF file is reported as not searched, also inside another file")
    func tiff() throws {
        let picture = "Content-Type: image/tiff\nContent-Transfer-Encoding: base64\n\nSUkqAAgAAAAAAAAA\n"
        let attached = MessageView(MessageOctets(Array(picture.utf8)))
        for message in [attached, view(type: "a/b; name=fax.eml", Array(picture.utf8))] {
            var checks = try inspect(message)
            if PartChoice(message, readsCodes: true).hasLeftOut { checks.reportPicturesLeftOut() }
            #expect(checks.result.skipped.map(\.action) == [.accept])
            #expect(checks.result.skipped.first?.reason.contains("not searched for QR codes") == true)
        }
        #expect(!PartChoice(attached, readsCodes: false).hasLeftOut)
    }

    @Test("a picture with too many pixels is not decoded, and is reported")
    func pixels() throws {
        let reader = CodeReader(try CodeReader.Libraries(), shares: 4)
        #expect(reader.texts(inFile: try sample("qr-page.png")).isEmpty && reader.hasLeftOut)
        #expect(reader.texts(inFile: try sample("qr.png")) == [Self.url])
        _ = reader.texts(pixels: FileLimits.pixelsMost / 4) { nil }
        #expect(!reader.hasRoom())
    }

    @Test("a PDF that is cut anywhere is read without a crash, and its objects and links are limited")
    func damagedPDFs() throws {
        let (whole, libraries) = (try sample("qr-predicted.pdf"), try CodeReader.Libraries())
        for length in stride(from: 0, to: whole.count, by: 13) {
            var room = 1 << 20
            let found = PDFContents(
                Array(whole.prefix(length)), room: &room, codes: CodeReader(libraries, shares: 1))
            #expect(found.contents.codes.allSatisfy { $0 == Self.url })
        }
        let many = (0...PDFDocument.objectsMost).map { "\($0) 0 obj<</URI(\($0))>>endobj " }.joined()
        let checks = try inspect(view(type: "a/b; name=a.pdf", Array("%PDF-1.4 \(many)".utf8)))
        #expect(checks.contents.links.count == FileLimits.linksMost && checks.result.skipped.count == 1)
    }
}
