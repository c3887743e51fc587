import Foundation
import Testing

@testable import RelayNode

@Suite("Runbooks that messages name") struct RunbookTests {
    @Test("each is there, and is named where the reader has it", arguments: Runbook.allCases)
    func namesPages(_ page: Runbook) {
        let root = URL(filePath: #filePath).deletingLastPathComponent().deletingLastPathComponent()
            .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
        let inTree = page.path { _ in false }
        #expect(FileManager.default.fileExists(atPath: root.appending(path: inTree).path))
        #expect(page.path { _ in true } == "/usr/share/doc/chappe/runbooks/\(page.rawValue).md")
    }
}
