import Testing

@Suite("Tidiness")
struct TidinessTests {
    private var all: [String] { Self.files }
    private static let files =
        Checkout.files(in: "Sources", suffixes: [".swift", ".md", ".h", ".modulemap", ".proto"])
        + Checkout.files(in: "Tests", suffixes: [".swift", ".smtp", ".md"])
        + Checkout.files(in: "ops", suffixes: [""]) + Checkout.files(in: "cluster", suffixes: [""])

    @Test("no file names a path of the machine it was written on")
    func noMachinePaths() {
        let marks = ["/" + "work/", "/" + "root/", "/home" + "/"]
        for path in all {
            for mark in marks {
                #expect(Checkout.lines(of: path, containing: mark).isEmpty, "\(path) holds \(mark)")
            }
        }
    }

    @Test("every Swift file declares something")
    func noDeadFiles() {
        let files =
            Checkout.files(in: "Sources", suffixes: [".swift"])
            + Checkout.files(in: "Tests", suffixes: [".swift"])
        #expect(files.count > 50)
        for path in files {
            let declares = Checkout.text(path).firstMatch(
                of:
                    #/(?m)^\s*(@\w+(\(.*\))?\s+)*(package |private |fileprivate |internal |final |indirect )*(struct|class|enum|actor|protocol|extension|func|let|var|typealias) /#
            )
            #expect(declares != nil, "\(path) declares nothing")
        }
    }

    @Test("no test sleeps or is switched off")
    func noSleepingTests() {
        let marks = ["Task" + ".sleep", "Thread" + ".sleep", "usl" + "eep(", ".dis" + "abled("]
        for path in Checkout.files(in: "Tests", suffixes: [".swift"]) {
            for mark in marks {
                #expect(Checkout.lines(of: path, containing: mark).isEmpty, "\(path) holds \(mark)")
            }
        }
    }

    @Test(
        "every target has its tests",
        arguments: Checkout.floors.keys.filter { Checkout.subjects[$0] != "CLibraries" })
    func everyTargetHasTests(_ target: String) {
        let programs: Set = ["chapped", "chappe", "benchmarks", "simulate", "sendmail"]
        guard !programs.contains(target) else { return }
        #expect(
            !Checkout.files(in: Checkout.tests(of: target), suffixes: [".swift"]).isEmpty,
            "no tests for \(target)")
    }
}
