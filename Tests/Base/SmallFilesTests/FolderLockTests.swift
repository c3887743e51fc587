import Foundation
import SmallFiles
import Testing

@Suite("The lock of a folder")
final class FolderLockTests {
    private let folder = Folder(
        FileManager.default.temporaryDirectory.appending(path: UUID().uuidString).path)

    init() throws { try folder.create(owner: nil) }
    deinit { try? FileManager.default.removeItem(atPath: folder.path) }

    @Test("has one holder at a time, and ends with it")
    func exclusive() throws {
        do {
            let first = try FolderLock(folder)
            #expect(throws: SmallFileError.locked) { try FolderLock(folder, waiting: .milliseconds(20)) }
            withExtendedLifetime(first) {}
        }
        _ = try FolderLock(folder, waiting: .zero)
        #expect(try folder.names().isEmpty)
    }

    @Test("no change is lost if many rewrite one file at once")
    func concurrent() throws {
        let file = SmallFile(folder.path + "/file")
        try file.replace(with: [])
        DispatchQueue.concurrentPerform(iterations: 16) { number in
            #expect(throws: Never.self) {
                let lock = try FolderLock(file.folder)
                try file.replace(with: file.read(limitOctets: 100) + [UInt8(number)])
                withExtendedLifetime(lock) {}
            }
        }
        #expect(try file.read(limitOctets: 100).sorted() == Array(0..<16))
    }
}
