import AdminProtocol
import MailValues
import RoutingPolicy
import SmallFiles
import TestSupport
import Testing

@testable import RecipientSources

@Suite("A recipients file that changes")
struct RecipientFileWatchTests {
    private static let mistakes: [(String?, Int?, String)] = [
        ("", nil, "now has 0"), ("bob\n", 2, "`at-least` is 2"), ("bob\nc@@\n", nil, "line 2"),
        (nil, nil, "stay in use"),
    ]

    @Test("it is read once it rests, and a mistake leaves the earlier recipients in use", arguments: mistakes)
    func changes(text: String?, countLeast: Int?, problem: String) throws {
        try withFolder { folder in
            let (file, set, watch) = (
                SmallFile(folder + "/list"), RecipientSet(["anna"]), RecipientFileWatch { _ in }
            )
            watch.adopt([
                RecipientFile(
                    path: file.path, domain: Domain("a.test"), countLeast: countLeast, recipients: set,
                    version: [0])
            ])
            if let text { try file.replace(with: Array(text.utf8)) }
            for _ in 0..<2 { watch.check() }
            #expect(watch.problems.first?.what.contains(problem) == true)
            try file.replace(with: Array("\u{FEFF}bob\r\ncarl\r\n".utf8))
            watch.check()
            #expect(set == RecipientSet(["anna"]))
            watch.check()
            #expect(set == RecipientSet(["bob", "carl"]) && watch.problems.isEmpty)
        }
    }
}
