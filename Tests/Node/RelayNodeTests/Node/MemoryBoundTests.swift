import AdminProtocol
import ConfigurationSupport
import Testing

@testable import HostSystem
@testable import RelayNode

@Suite("MemoryBound") struct MemoryBoundTests {
    private func bound(mebibytes: Int?, cores: Int = 4, _ settings: String = "") throws -> MemoryBound {
        MemoryBound(
            try ConfigurationFixture.parse(ConfigurationFixture.text("filter: {mode: on}\n" + settings)),
            limit: MemoryLimit(octets: mebibytes.map { $0 << 20 }),
            cores: try #require(Cores(stated: "\(cores)")))
    }

    @Test(
        "a gateway with the defaults fits a container from 1 GiB on",
        arguments: [512, 1024, 1536, 2048, 3072])
    func fitting(mebibytes: Int) throws {
        #expect(try bound(mebibytes: mebibytes).problems.isEmpty == (mebibytes >= 1024))
    }

    @Test("a machine with too little memory gets a note")
    func smallMachine() throws {
        let configuration = try ConfigurationFixture.parse(ConfigurationFixture.text(""))
        let limit = MemoryLimit(octets: 400 << 20, isOfMachine: true)
        let note = try #require(MemoryBound(configuration, limit: limit).problems.first)
        #expect(note.severity == .ok && note.what.hasSuffix("but the machine has 400 MiB"))
    }

    @Test("the start names the values that have shrunk, and a limit that is enough")
    func warnings() throws {
        let lines = try bound(mebibytes: 512).warnings()
        #expect(lines.first?.contains("`limits.sessions` is 2500") == true)
        #expect(lines.last?.contains("to 1 GiB") == true)
        #expect(try bound(mebibytes: 4096).warnings().isEmpty)
        #expect(
            try bound(mebibytes: 4096).warnings(files: 4096)
                == ["because of the limit of 4096 open files, `limits.sessions` is 2048"])
    }

    @Test("the start does not name a value that the operator has set")
    func ownValue() throws {
        let line = try #require(try bound(mebibytes: 512, "limits: {sessions: 20000}").warnings().first)
        #expect(line.contains("`limits.octets-in-flight` is") && !line.contains("sessions"))
    }

    @Test(
        "the advice names a smaller setting or fewer CPUs only if that is enough",
        arguments: [
            (4096, 4, "limits: {sessions: 1000000}", ", or lower `limits.sessions`"),
            (4096, 4, "queue: {ledger-size: 1TiB}", ", or lower `queue.ledger-size`"),
            (4096, 1024, "", ", or allow fewer CPUs"), (512, 4, "", ""),
        ])
    func advice(mebibytes: Int, cores: Int, settings: String, saving: String) throws {
        let advice = try bound(mebibytes: mebibytes, cores: cores, settings).problems.first?.advice
        #expect(advice?.hasSuffix(" GiB\(saving); then restart the node") == true)
    }

    @Test("the bound includes a scan's copy of the history's three write buffers")
    func scanCopy() throws {
        // A buffer is a quarter of a small history, and the open tables need a 64th of it.
        let small = try bound(mebibytes: nil, "queue: {ledger-size: 32MiB}")
        let large = try bound(mebibytes: nil, "queue: {ledger-size: 64MiB}")
        #expect(large.octets - small.octets == 3 * (8 << 20) + (32 << 20) / 64)
    }

    @Test("a larger setting raises the bound, and causes a warning if it does not fit")
    func settings() throws {
        let larger = "limits: {octets-in-flight: 1GiB}"
        let (usual, raised) = (try bound(mebibytes: nil), try bound(mebibytes: nil, larger))
        #expect(raised.octets - usual.octets == 768 << 20)
        #expect(try bound(mebibytes: nil, "queue: {ledger-size: 65GiB}").octets - usual.octets == 1 << 30)
        #expect(try bound(mebibytes: 1024, larger).problems.count == 1)
    }
}
