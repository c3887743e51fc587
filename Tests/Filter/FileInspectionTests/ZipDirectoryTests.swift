import FileInspection
import Testing

@Suite("Names in the directory of a zip archive")
struct ZipDirectoryTests {
    /// One stored member, whose content is "x". The names are in Latin-1 and declared as UTF-8.
    private func zip(_ listed: String, local: String? = nil) -> [UInt8] {
        func words(_ values: Int...) -> [UInt8] { values.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] } }
        func name(_ text: String) -> [UInt8] { text.unicodeScalars.map { UInt8($0.value) } }
        let common = words(10, 0x800, 0, 0, 0x21, 0x1683, 0x8CDC, 1, 0, 1, 0, listed.count, 0)
        let member = [words(0x4B50, 0x403), common, name(local ?? listed), name("x")].joined()
        let entry = [words(0x4B50, 0x201, 10), common, words(0, 0, 0, 0, 0, 0, 0), name(listed)].joined()
        return Array(member) + Array(entry)
            + words(0x4B50, 0x605, 0, 0, 1, 1, entry.count, 0, member.count, 0, 0)
    }

    @Test("a script is found although libarchive does not report its name")
    func hidden() {
        let padding = [UInt8](repeating: 0x78, count: 20_000)
        let files: [[UInt8]] = [
            zip("a.vbs", local: "a.txt"), zip("ü.vbs"), zip("a.vbs") + zip("b.txt"),
            padding + zip("a.vbs") + padding,
        ]
        for file in files {
            let entries = Unpacker(name: "a.zip", content: file).entries
            #expect(
                entries.last?.name.hasSuffix(".vbs") == true && entries[0].traits == [.archive, .damaged])
        }
    }

    @Test("a name that libarchive only spells differently is listed once")
    func ordinary() {
        #expect(Unpacker(name: "a.zip", content: zip("a\\b.txt")).entries.map(\.traits) == [[.archive], []])
    }
}
