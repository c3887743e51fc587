import FilterValues
import Foundation
import MessageAnalysis

@testable import FileInspection

func sample(_ name: String) throws -> [UInt8] {
    let tests = URL(filePath: #filePath).deletingLastPathComponent()
    return Array(try Data(contentsOf: tests.appending(path: "../../Scripts/Files/\(name)")))
}

/// A message of one part.
func view(type: String, _ content: [UInt8]) -> MessageView {
    MessageView(MessageOctets(Array("Content-Type: \(type)\n\n".utf8) + content))
}

/// Does in this process what a node and its worker process do together.
func inspect(_ view: MessageView, _ settings: FileSettings = FileSettings()) throws -> FileChecks {
    var checks = FileChecks(settings)
    checks.examine(view)
    let (choice, libraries) = (PartChoice(view, readsCodes: true), try CodeReader.Libraries())
    for (index, content) in view.contents(ofParts: choice.all, octetsMost: .max) {
        let report = Unpacker(
            name: view.parts[index].fileName ?? "", content: content, shares: 1, magic: nil,
            codes: CodeReader(libraries, shares: 1)
        ).report
        let outcome: FileInspector.Outcome =
            FileReport(decoding: report.encoded).map { .success($0) } ?? .failure(.crashed)
        checks.examine(outcome, of: index, in: view, choice)
    }
    return checks
}
