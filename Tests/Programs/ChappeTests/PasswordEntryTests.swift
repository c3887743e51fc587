import Testing

@testable import chappe

@Suite("Passwords on standard input")
struct PasswordEntryTests {
    @Test("a mark that a program wrote before the password is no part of it")
    func dropsMark() throws {
        #expect(try PasswordEntry.plain("\u{FEFF}correct horse") == "correct horse")
        #expect(try PasswordEntry.plain(" päss ") == " päss ")
    }

    @Test("what is not UTF-8 is refused, because another password would be stored")
    func refusesOthers() {
        let complaint = #expect(throws: Complaint.self) {
            try PasswordEntry.plain(String(decoding: [0x70, 0xE4, 0x73] as [UInt8], as: UTF8.self))
        }
        #expect(complaint?.message.contains("UTF-8") == true)
    }
}
