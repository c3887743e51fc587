import MessageFormat
import Testing

@Suite("The type, charset and file name of a part")
struct MIMEPartTests {
    private struct Collector: LeafTaker {
        var parts: [MIMEPart] = []
        var texts: [String] = []

        init(_ pieces: [[UInt8]]) {
            var walk = MIMEWalk()
            for piece in pieces { walk.take(piece, &self) }
            walk.finish(&self)
        }

        mutating func began(_ part: MIMEPart) {
            parts.append(part)
            texts.append("")
        }

        mutating func take(_ octets: UnsafeRawBufferPointer, of kind: MIMEWalk.LeafKind) {
            texts[texts.count - 1] += String(decoding: octets, as: UTF8.self)
        }

        mutating func ended(_ kind: MIMEWalk.LeafKind) {}
    }

    @Test("each part is announced before its octets, wherever the input is cut")
    func tree() {
        let lines = [
            "Content-Type: multipart/mixed; boundary=b", "",
            "--b", "Content-Type: Text/HTML; Charset=UTF-8 (comment)", "", "one",
            "--b", "Content-Type: message/rfc822", "", "Subject: x", "", "two",
            "--b", "Content-Type: image/png; name=a.png", "", "three", "--b--", "",
        ]
        let octets = Array(lines.joined(separator: "\r\n").utf8)
        for cut in octets.indices {
            let found = Collector([Array(octets[..<cut]), Array(octets[cut...])])
            #expect(
                found.parts.map(\.type) == [
                    "multipart/mixed", "text/html", "message/rfc822", "text/plain", "image/png",
                ])
            #expect(found.parts.map(\.charset) == [nil, "utf-8", nil, nil, nil])
            #expect(found.parts.map(\.fileName) == [nil, nil, nil, nil, "a.png"])
            #expect(found.parts.map(\.leafKind) == [nil, .text, nil, .text, .attachment])
            #expect(found.parts.map(\.depth) == [0, 1, 1, 1, 1])
            #expect(found.texts == ["", "one", "", "two", "three"])
        }
    }

    @Test(
        "a file name is decoded, also if its syntax is wrong",
        arguments: [
            ("FileName=\"a; b.pdf\"", "a; b.pdf"),
            ("filename=my file (1).exe; size=1", "my file (1).exe"),
            ("; junk; filename=\"open.exe", "open.exe"),
            ("filename=a.txt; filename*=UTF-8'de'gr%C3%BCn.exe", "grün.exe"),
            ("filename*=iso-8859-1''gr%FCn%2", "grün%2"),
            ("filename*1*=%BC;\r\n filename*0*=utf-8''%C3; filename*2=\"%41.js\"", "ü%41.js"),
            ("filename=\"=?utf-8?B?w7w=?=\r\n =?utf-8?q?_a=2Eexe?= b\"", "ü a.exe b"),
            ("filename==?utf-8?b?YS5leGU?=", "a.exe"),
            ("filename=\"=?x?y?z?= =?\"", "=?x?y?z?= =?"),
            ("filename*=utf-16be''%00a%00.%00j%00s", "a.js"),
            ("filename=\"\"", "fallback"),
            ("filename=(open\\", "fallback"),
        ])
    func fileName(parameters: String, name: String) {
        let header = "Content-Type: a/b; name=fallback\r\nContent-Disposition: inline; \(parameters)\r\n\r\n"
        #expect(Collector([Array(header.utf8)]).parts.map(\.fileName) == [name])
    }

    @Test("a field that the size limit cuts after a backslash in a comment has no file name")
    func cutComment() {
        let start = "Content-Disposition: inline; filename=(" + String(repeating: "x", count: 500) + "\\"
        let rest = String(repeating: "x", count: MIMEWalk.Limits().fieldOctets) + "\r\n\r\n"
        #expect(Collector([Array(start.utf8), Array(rest.utf8)]).parts.map(\.fileName) == [nil])
    }

    @Test(
        "a boundary is found wherever mail programs find it",
        arguments: [";boundary=\"=_b\"", "x; boundary==_b", "boundary*0=\"=_\"; boundary*1=b"])
    func boundary(parameters: String) {
        let text = "Content-Type: multipart/mixed;\(parameters)\r\n\r\n--=_b\r\n\r\none\r\n--=_b--\r\n"
        #expect(Collector([Array(text.utf8)]).texts == ["", "one"])
    }

    @Test("a part reports that its fields exceed the size limit")
    func cutHeader() {
        let padding = "Content-Disposition: " + String(repeating: "x", count: MIMEWalk.Limits().fieldOctets)
        let text =
            "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\n\(padding)\r\n\r\n--b\r\n\r\n--b--\r\n"
        #expect(Collector([Array(text.utf8)]).parts.map(\.isHeaderCut) == [false, true, false])
    }
}

extension MIMEPart {
    fileprivate var charset: String? { parameters().charset }
    fileprivate var fileName: String? { parameters().fileNames.first }
}
