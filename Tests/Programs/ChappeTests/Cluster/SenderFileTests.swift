import AdminProtocol
import AdminSupport
import Bounces
import ClusterSharing
import MailValues
import Membership
import SenderPolicy
import SmallFiles
import Testing

@testable import chappe

@Suite("chappe allow and block, with many senders")
struct SenderFileTests {
    @Test(
        "a file is read as people save it",
        arguments: [
            "a.example\nanna@b.example",
            "\u{FEFF}# partners\r\n*@A.example # since May\r\n\r\nAnna <anna@b.example>\r\n",
            "Export of 01.02.2026\nNo.;Sender;Email\n1;*.a.example;x@own.example\n2;\"anna@b.example\";x@own.example\n",
            "1.5\t@a.example\t01.02.2026\n2.5\tanna@b.example\t\n",
            "a.example,domain\nanna@b.example,address\n",
            "Name,Email\n#N/A,a.example\n# old,c.example\n#2,anna@b.example\n",
            "Name;Email\n#REF!;a.example\n#Carl;c.example\nAnna;anna@b.example\n",
        ])
    func forms(text: String) throws {
        let file = try SenderFile(Array(text.utf8))
        #expect(
            file.addresses.map(\.scope.description) == ["a.example", "anna@b.example"]
                && file.badLines.isEmpty)
    }

    @Test("a line without exactly one sender is reported")
    func badLines() throws {
        let file = try SenderFile(
            Array("a b.example\nc.example\n192.0.2.1\nd.example, e.example\nx*@f.example\n".utf8))
        #expect(file.badLines == [1, 3, 4, 5] && file.addresses.count == 1)
    }

    @Test(
        "a table with allowed and blocked senders is refused",
        arguments: ["", "\"Doe, Jo\"", "\"a\nb\"", "#N/A", "a;b"])
    func mixed(name: String) throws {
        let text = "Name,Sender,Action\nBlock,a.example,Allow\n"
        try ListedSender.refuseOtherActions(in: Array(text.utf8), than: .allow)
        let problem = #expect(throws: FileText.Problem.self) {
            try ListedSender.refuseOtherActions(
                in: Array((text + name + ",b.example,\"Block\"\n").utf8), than: .allow)
        }
        #expect(problem?.line == 3)
    }

    @Test(
        "blocked senders are not allowed",
        arguments: ["Sender,List\na.example,Safe\nb.example,Blocked", "Sender;Action\na.example;Block"])
    func contrary(text: String) {
        #expect(throws: FileText.Problem.self) {
            try ListedSender.refuseOtherActions(in: Array(text.utf8), than: .allow)
        }
    }

    @Test("the command names the columns and the comments that it has not used, and a public suffix")
    func ignored() async throws {
        try await ClusterOfTwo.with { two in
            let file = SmallFile(two.keyFile + ".senders")
            try file.replace(with: Array("Name,From,Email\n#tag,a.example,\nB,co.uk,anna@own.example\n".utf8))
            let run = try await two.run(["block", "add", "--file", file.path, "--reason", "test"])
            #expect(try two.orders.map(\.entry?.text) == ["block co.uk"])
            for part in ["column From, and ignored Name, Email", "begin with #: 2", "public suffix"] {
                #expect(run.errors.contains(part), "\(run.errors)")
            }
        }
    }

    private func add(_ count: Int, _ two: ClusterOfTwo) async throws -> CommandRun {
        let file = SmallFile(two.keyFile + ".senders")
        try file.replace(with: Array((1...count).map { "s\($0).example\n" }.joined().utf8))
        return try await two.run(["block", "add", "--file", file.path, "--reason", "test"])
    }

    @Test("a node that reads only the first order of a request gets the others one by one")
    func olderNode() async throws {
        try await ClusterOfTwo.with { two in
            let run = try await add(3, two)
            #expect(run.outcome == .ok && run.output.hasPrefix("added 3 entries"), "\(run.errors)")
            #expect(try two.orders.map(\.entry?.text) == (1...3).map { "block s\($0).example" })
        }
    }

    @Test("more entries than a node can have are refused before any is sent")
    func tooMany() async throws {
        try await ClusterOfTwo.with { two in
            let run = try await add(OrderedEntries.countMost + 1, two)
            #expect(run.outcome == .refused)
            #expect(try two.orders.isEmpty)
        }
    }
}
