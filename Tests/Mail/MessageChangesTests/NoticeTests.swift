import FilterValues
import Testing

@testable import MessageChanges

private let plain = part("text/plain", "hi")
private let file = part("application/pdf", "UERG", encoding: "base64")
private let quoted = "quoted-printable"

@Suite("Banners and disclaimers")
struct NoticeTests {
    @Test(
        "only the first text and its alternatives change, wherever the pieces end",
        arguments: [
            ("A: b\n\nhi\n", ["hi\n\nLtd\n"]), ("A: b\n", ["\nLtd\n"]),
            (multipart("mixed", file, plain, plain), ["PDF", "hi\n\nLtd\n", "hi"]),
            (multipart("mixed", plain, part("text/calendar; name=a.ics", "x")), ["hi\n\nLtd\n", "x"]),
            (multipart("mixed", "", file), ["\nLtd", "PDF"]),
            (multipart("mixed", part("text/plain; name=a.txt", "a"), plain), ["a", "hi\n\nLtd\n"]),
            (
                multipart("mixed", part("message/rfc822", multipart("related", plain)), plain),
                ["hi", "hi\n\nLtd\n"]
            ),
            (multipart("mixed", plain, multipart("signed", plain, file)), ["hi\n\nLtd\n", "hi", "PDF"]),
            (
                multipart(
                    "mixed",
                    multipart("alternative", plain, multipart("related", part("text/html", "hi"), file)), file
                ),
                ["hi\n\nLtd\n", "hi<div>Ltd</div>", "PDF", "PDF"]
            ),
            (part("multipart/mixed; boundary=b", "--b\n\nnot closed\n"), ["not closed\n\nLtd\n"]),
            (part("text/html; charset=iso-2022-jp", "\u{1B}$B<R\u{1B}(B\n"), ["社\n<div>Ltd</div>"]),
        ] as [(String, [String])])
    func structure(text: String, leaves: [String]) throws {
        let whole = try Sample(text, disclaimer("Ltd"))
        #expect(whole.leaves == leaves && whole.message.steps == ["r: disclaimer added"])
        for size in [1, 2, 7] {
            #expect(try Sample(text, disclaimer("Ltd"), pieceOctets: size).text == whole.text)
        }
    }

    @Test(
        "text and notice are readable in every charset and encoding, and need only 7 bits",
        arguments: [
            ("us-ascii", "7bit", "a=3D\n", "a=3D"), ("utf-8", "8bit", "ü\n", "ü"),
            ("iso-8859-1", quoted, "=FC= \nber\n", "über"), ("koi8-r", "base64", "xME\n", "да"),
            ("iso-2022-jp", "7bit", "\u{1B}$B$\"\u{1B}(B\n", "あ"), ("utf-16be", "base64", "AGgAaQ==\n", "hi"),
            ("utf-7", "7bit", "+APw-\n", "ü"),
        ])
    func charsets(charset: String, encoding: String, body: String, text: String) throws {
        let message = part("text/plain; charset=\(charset); format=flowed", body, encoding: encoding)
        let sample = try Sample(message, disclaimer("Київ € \n"))
        #expect(sample.leaves == [text + "\n\nКиїв €\n"])
        #expect(sample.text.utf8.allSatisfy { $0 < 0x80 } && sample.text.contains("format=flowed"))
        #expect(sample.text.contains("MIME-Version: 1.0"))
        #expect(try Sample(message, disclaimer("+49")).leaves == [text + "\n\n+49\n"])
    }

    @Test(
        "in HTML, the banner goes to ^ and the disclaimer to $",
        arguments: [
            "<!DOCTYPE html><HTML><head><title><body></title></head><BODY a='>'>^x$</BODY>\n</HTML>\n",
            "^<p>x</p>$",
            "<!-- <body> --><style>/*<body>*/</style><body>^x$</body><!-- </body> -->",
            "^<div hidden><body>x$",
            "<!-->^<div hidden>--><body>$", "<body>^a</body></html>b$</body>", "^x$<!-- open",
            "^x$<a href=\"",
        ])
    func places(page: String) throws {
        let sample = try Sample(
            part("text/html", page.filter { !"^$".contains($0) }), banner("ä"), disclaimer("D"))
        #expect(
            sample.leaves == [
                page.replacing("^", with: "<div>&#228;</div>").replacing("$", with: "<div>D</div>")
            ])
        #expect(sample.text.hasSuffix("\n"))
    }

    @Test(
        "text with a Western label is UTF-8 only if all of it is",
        arguments: [("=84Gru=DF=93", "„Gruß“"), ("Gru=C3=9F", "Gruß")])
    func western(body: String, text: String) throws {
        let message = part("text/plain; charset=windows-1252", body, encoding: quoted)
        #expect(try Sample(message, disclaimer("€")).leaves == [text + "\n\n€\n"])
    }

    @Test("text stays text in HTML, and a whole page gives its body")
    func markup() {
        #expect(
            Sample.text(Notice(.disclaimer, text: "<a> & b\r\nc").html).hasSuffix(
                ">&lt;a&gt; &amp; b<br>\nc</div>"))
        #expect(
            Sample.text(Notice(.banner, text: "a", html: "<html><body>b</body></html>").html)
                == "<div>b</div>")
    }

    @Test("a notice that is only an image is not mistaken for the sender's image")
    func images() throws {
        let sample = try Sample(part("text/html", "<p><img a></p>"), banner("<img b>"), disclaimer("<img d>"))
        #expect(sample.leaves == ["<div><img b></div><p><img a></p><div><img d></div>"])
    }

    @Test("if files cut the text, as in Apple Mail, the disclaimer follows the last words")
    func cutText() throws {
        func leaves(_ text: String) throws -> [String] {
            try Sample(text, banner("B"), disclaimer("Ltd")).leaves
        }
        #expect(try leaves(multipart("mixed", plain, file, plain)) == ["B\n\nhi", "PDF", "hi\n\nLtd\n"])
        let attached = part("text/plain; name=a.txt", "a")
        #expect(try leaves(multipart("mixed", plain, file, attached)) == ["B\n\nhi\n\nLtd\n", "PDF", "a"])
        let quote = part("text/plain", "> Ltd")
        #expect(try leaves(multipart("mixed", plain, file, quote)) == ["B\n\nhi", "PDF", "> Ltd"])

        let empty = "<html><head><meta charset=us-ascii></head><body><div><br></div></body></html>"
        let html = part("text/html", "hi")
        let cut = multipart("mixed", html, file, html, file, part("text/html", empty))
        #expect(
            try leaves(multipart("alternative", plain, cut)) == [
                "B\n\nhi\n\nLtd\n", "<div>B</div>hi", "PDF", "hi<div>Ltd</div>", "PDF", empty,
            ])
    }

    @Test("notices have the order of their rules")
    func order() throws {
        let sample = try Sample(plain, banner("1"), disclaimer("3"), banner("2"), disclaimer("4"))
        #expect(sample.leaves == ["1\n\n2\n\nhi\n\n3\n\n4\n"])
    }

    @Test(
        "these messages keep their octets",
        arguments: [
            (multipart("signed", plain, file), "signed"), (multipart("encrypted", file, file), "encrypted"),
            (multipart("mixed", multipart("signed", plain, file), plain), "signed"),
            (part("application/x-pkcs7-mime", "x\n"), "signed"),
            (part("text/plain", "-----BEGIN PGP SIGNED MESSAGE-----\n"), "signed"),
            (multipart("alternative", plain, part("text/calendar; method=REQUEST", "x")), "calendar"),
            (multipart("mixed", plain, part("text/calendar; method=REPLY; name=a.ics", "x")), "calendar"),
            (multipart("report", file), "programs"),
            (part("application/octet-stream; name=smime.P7M", "x\n"), "signed"),
            ("A: b\n\nbegin 644 a\n#86)C\nend\n", "uuencoded"),
            (
                part(
                    "text/plain; charset=latin1", "ok\n> > M=FCller &\n> > Co.org<http://co.org>, Bonn\n",
                    encoding: quoted), "already"
            ),
            (part("text/html", "<p class=a>M&uuml;ller&nbsp;&amp; <b>Co</b>.org,<br>Bonn</p>\n"), "already"),
        ])
    func untouched(text: String, reason: String) throws {
        let sample = try Sample(text, disclaimer("Müller & Co.org, Bonn"))
        #expect(sample.text == text && !sample.message.isChanged)
        #expect(sample.message.steps.map { $0.contains(reason) } == [true])
    }

    @Test(
        "a quoted or hidden banner is replaced by one at the top, and no other content goes",
        arguments: [
            ("plain", "ok\n> From\n> outside!\n> old\n", "ok\n> old\n"),
            ("plain", "From outside, yes\n", nil),
            ("html", "a<div hidden><p><b>From</b> outside!</p></div>b", "a<div></div>b"),
            ("html", "<div><p>From outside!</p><img></div>", "<div><div></div><img></div>"),
            ("html", "<p>From outside! é</p>", nil),
            ("html", String(repeating: "<div>", count: Notice.nestingDeepest) + "<p>From outside!</p>", nil),
        ] as [(String, String, String?)])
    func copies(type: String, old: String, new: String?) throws {
        let top = type == "html" ? "<div>From outside!</div>" : "From outside!\n\n"
        #expect(try Sample(part("text/\(type)", old), banner("From outside!")).leaves == [top + (new ?? old)])
    }

    @Test(
        "if no text can be changed safely, the notices are parts around the unchanged content",
        arguments: [
            file, part("text/plain; charset=x-none", "hi\n"),
            part("text/plain", "=C4=E3\n", encoding: quoted),
            part("text/plain", "aGk=\n-- footer\n", encoding: "base64"),
            multipart("alternative", plain, part("text/html", "x", encoding: "x-uuencode")),
        ])
    func separateParts(text: String) throws {
        let sample = try Sample(text, banner("ä"), disclaimer("D"))
        #expect(try sample.leaves == ["ä\n"] + Sample(text).leaves + ["D\n"])
        #expect(sample.text.contains("--new\n\(text)\n--new\n"))
    }

    @Test("no change creates a part that the filter has not seen")
    func smuggling() throws {
        let hidden = multipart("mixed", part("text/plain", "=2D-mixed\n\nvirus", encoding: quoted))
        #expect(try Sample(hidden, banner("B")).leaves == ["B\n\n--mixed\n\nvirus"])
        #expect(try Sample(multipart("mixed", plain), banner("--mixed")).leaves == ["--mixed\n\nhi"])
    }

    @Test("a text over the limit is not decoded, and a missing piece is a failure")
    func limits() {
        func steps(_ piece: [UInt8]?) -> [String]? {
            ChangedMessage(
                start: [[], lineEnd], rest: MessageOctets(pieceCount: 1) { _ in piece },
                changes: [banner("B")], boundary: "b"
            )?.steps
        }
        #expect(
            steps(Array(repeating: 0x61, count: BodyEdit.textOctetsMost + 1))?.first?.contains(
                "separate part") == true)
        #expect(steps(nil) == nil)
    }
}
