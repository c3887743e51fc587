import Testing

@testable import LocalSubmission

@Suite("The node's address for local programs")
struct PublishedAddressTests {
    @Test("comes from the node's file alone; without it the message names the file and the service")
    func published() throws {
        let path = "/run/chappe/inside"
        #expect(try InsideAddress(published: "[::1]:26\n", path: path).description == "[::1]:26")
        for text in [nil, "", "none\n"] {
            #expect(throws: InsideAddress.Missing.self) { try InsideAddress(published: text, path: path) }
        }
        let error = #expect(throws: InsideAddress.Missing.self) {
            try InsideAddress(published: nil, path: path)
        }
        #expect(error?.message.contains(path) == true)
        #expect(error?.message.contains("systemctl status chappe") == true)
    }
}
