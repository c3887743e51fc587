import Foundation
import SmallFiles
import Testing

@Suite("Small files")
final class SmallFileTests {
    private let folder = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path
    private var file: SmallFile { SmallFile(folder + "/file") }
    private var names: [String] { get throws { try FileManager.default.contentsOfDirectory(atPath: folder) } }

    init() throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
    }
    deinit { try? FileManager.default.removeItem(atPath: folder) }

    @Test("a file is read up to the limit, and refused one octet beyond it", arguments: [1, 65_536, 70_000])
    func limit(_ size: Int) throws {
        let octets = [UInt8](repeating: 7, count: size)
        try file.replace(with: octets)
        #expect(try file.read(limitOctets: size) == octets)
        #expect(throws: SmallFileError.tooLong(limitOctets: size - 1)) {
            try self.file.read(limitOctets: size - 1)
        }
    }

    @Test("a secret that others can read is refused")
    func secret() throws {
        try file.replace(with: [1], mode: 0o644)
        #expect(throws: SmallFileError.notPrivate(mode: 0o644)) {
            try self.file.read(limitOctets: 1, isSecret: true)
        }
        try file.replace(with: [2])
        #expect(try file.read(limitOctets: 1, isSecret: true) == [2])
    }

    @Test("creating never replaces a file, and leaves no temporary file")
    func create() throws {
        try file.create(with: [1])
        #expect(throws: SmallFileError.system(errno: EEXIST)) { try self.file.create(with: [2]) }
        #expect(try file.read(limitOctets: 1) == [1])
        #expect(try names == ["file"])
    }

    @Test("a replacement that fails leaves no temporary file")
    func failedReplacement() throws {
        mkdir(file.path, 0o700)
        #expect(throws: SmallFileError.system(errno: EISDIR)) { try self.file.replace(with: [1]) }
        #expect(try names == ["file"])
    }
}
