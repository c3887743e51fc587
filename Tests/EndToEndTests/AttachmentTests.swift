import Glibc
import Testing

@Suite("Attachments in a real inspection process")
struct AttachmentTests {
    @Test("the confined process finds a renamed program in an archive in an archive")
    func nestedProgram() async throws {
        try await Threads.run {
            let file = #filePath.replacing(
                "EndToEndTests/AttachmentTests.swift", with: "Scripts/Files/nested.eml")
            let output = ProcessOutput()
            let process = try Program.spawn(
                "chappe", ["score", "--offline", "-o", "jsonl", file], output: output.writingEnd, errors: nil)
            output.begin()
            defer { waitpid(process, nil, 0) }
            try output.wait(for: "file.program-in-archive")
        }
    }
}
