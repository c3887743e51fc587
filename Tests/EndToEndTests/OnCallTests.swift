import Glibc
import Testing

@Suite("What one real member shows of another")
struct OnCallTests {
    @Test("the first calls after a freeze are answered, in both directions")
    func thaw() async throws {
        try await Threads.run {
            let cluster = try Cluster(2)
            let (frozen, other) = (cluster.nodes[0], cluster.nodes[1])
            for round in 1...3 {
                try Waiting.until("both have links for calls") {
                    try other.chappe("quarantine", "ls").code == 0
                }
                frozen.signal(SIGSTOP)
                try Waiting.until("round \(round): it is declared dead") {
                    other.get("status").contains("n1 does not answer")
                }
                frozen.signal(SIGCONT)
                // A command starts too slowly to meet the moment in which the links return.
                for page in (1...30).map({ _ in frozen.get("quarantine") }) {
                    #expect(page.contains("entries") && !page.contains("n2"), "round \(round): \(page)")
                }
                let answer = try frozen.chappe("quarantine", "ls")
                #expect(answer.code == 0, "round \(round): \(answer.output)")
                try cluster.agree(on: 2)
            }
        }
    }

    @Test("a member without its virus scanner is not ready, and the others name it and the differing section")
    func scannerDown() async throws {
        try await Threads.run {
            let cluster = try Cluster(1)
            let (first, second) = (cluster.nodes[0], try cluster.spare())
            #expect(try second.chappe(cluster.joinLine() + ["--name", "n2"]).code == 0)
            try cluster.agree(on: 2, by: [first, second])
            let path = second.folder + "/chappe.yaml"
            let plain = try #require(Folder.text(path))
            let engines = "{engines: {av: {servers: [\(second.folder)/no-clamd]}}}"
            try Folder.write(
                plain + "filter: {mode: on, lists: {mode: off}, viruses: \(engines)}\n", to: path)
            #expect(try second.chappe("reload").code == 0)
            let problem = "n2 accepts no mail: its virus scanner is not usable"
            try first.wait(until: "status", prints: problem)
            try second.wait(until: "status", prints: "STOPPED: virus scanner av")
            try first.wait(until: "doctor", prints: "`filter` (not as on n2)")
            try Folder.write(plain, to: path)
            #expect(try second.chappe("reload").code == 0)
            try Waiting.until("it is ready again") { try !first.chappe("status").output.contains(problem) }
        }
    }
}
