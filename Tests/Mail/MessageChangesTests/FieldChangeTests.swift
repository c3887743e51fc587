import MessageChanges
import Testing

@Suite("Changes of the header")
struct FieldChangeTests {
    private static let far = String(repeating: "x", count: 49) + "[X]"
    private static let long = String(repeating: "x", count: 70)

    @Test(
        "the subject gets its tag once",
        arguments: [
            ("[X]", "Subject: hi\n", "Subject: [X] hi\n"), ("[X]", "To: a\n", "To: a\nSubject: [X]\n"),
            ("[X]", "SUBJECT:\n hi\n there\n", "Subject: [X] hi\n there\n"),
            ("[X]", "Subject: Re: [X] hi\n", nil), ("[X]", "Subject: =?utf-8?q?AW:_=5BX=5D?=\n", nil),
            ("[X]", "Subject: [X] a\nSubject: b\n", "Subject: [X] a\nSubject: [X] b\n"),
            ("[X]", "Subject: \(far)\n", "Subject: [X] \(far)\n"),
            ("[X]", "Subject: \(long)\n", "Subject: [X]\n \(long)\n"),
            ("ä", "Subject: hi\n", "Subject: =?UTF-8?B?w6Q=?= hi\n"),
            ("ä", "Subject: =?utf-8?q?hi?=\n", "Subject: =?UTF-8?B?w6Qg?= =?utf-8?q?hi?=\n"),
        ] as [(String, String, String?)])
    func subject(tag: String, old: String, new: String?) throws {
        let sample = try Sample(old + "\nbody\n", rule { $0.subjectTag = tag })
        #expect(sample.text == (new ?? old) + "\nbody\n")
        #expect(sample.message.isChanged == (new != nil) && sample.message.newBodyOctets == nil)
    }

    @Test("fields are removed and replaced, and the node's own Received stays without the client")
    func fields() throws {
        let change = rule {
            ($0.removedFields, $0.hidesClient) = (["x-in-*", "Received", "X"], true)
            $0.addedFields = [Change.Field(name: "X-Site", value: "a\nb")]
        }
        let sample = try Sample(
            "Received: x\nX-IN-A: 1\n 2\nX-Info: 3\nx-site: forged\n\nX-In-B: 4\n", change)
        #expect(sample.text == "X-Info: 3\nX-Site: =?UTF-8?B?YQpi?=\n\nX-In-B: 4\n")
        #expect(Sample.text(sample.message.head) == "Received: by mx;\n\tdate\n")
    }

    @Test("what the author has signed is changed only on request", arguments: [false, true])
    func signed(breaks: Bool) throws {
        var change = disclaimer("Ltd")
        (change.subjectTag, change.removedFields, change.breaksSignatures) = ("[X]", ["X-*"], breaks)
        let sample = try Sample("Subject: a\nX-A: 1\nX-B: 2\n\nhi\n", change, signed: ["subject", "x-a"])
        #expect(sample.text == (breaks ? "Subject: [X] a\n\nhi\n\nLtd\n" : "Subject: a\nX-A: 1\n\nhi\n"))
        #expect(sample.message.steps.count { $0.contains("DKIM") } == (breaks ? 0 : 3))
    }
}
