import MailValues
import Testing

@testable import ContentRules

struct PeopleFileTests {
    @Test(
        "a name is protected however the staff list was exported",
        arguments: [
            "Müller, Jörg <jm@home.test>", "Dr. Jörg K. Müller (Sales) jm@home.test",
            "Jörg;Müller;jm@home.test",
            "#TYPE X\r\n\"Title\",\"DisplayName\",\"mail\"\r\n\"C# lead\",\"Müller, Jörg\",\"smtp:jm@home.test\"",
            "sep=;\nName;Vorname;Abteilung;Privat\nMüller;Jörg;Vertrieb;jm@home.test\n;;;",
            "Address,Name,Mail\r\n\"Main Street 1\r\nJörg Meier\r\nBerlin\",Jörg Müller,jm@home.test",
            "\nName\n----\nJörg Müller jm@home.test",
        ])
    func exports(text: String) throws {
        let file = try PeopleFile(Array(text.utf8))
        let own = OwnNames(people: file.people)
        let found = ["Jörg Müller", "Joerg Mueller", "Jörg Meier"].flatMap { name in
            ["a@b.test", "jm@home.test"].map {
                own.isImpersonated(nameWords: Skeleton.words(of: name), address: $0)
            }
        }
        #expect(found == [true, false, true, false, false, false])
        #expect(file.skippedLines.isEmpty)
    }

    @Test("a line that would protect nobody is reported")
    func problems() throws {
        let wrong = ["Jane", "Jane Doe;Sales", "Jane,Doe,Sales", "Jane Doe    Sales"]
        let read = (wrong + ["van Dam, Jan"]).filter { (try? PeopleFile(Array($0.utf8))) != nil }
        #expect(read == ["van Dam, Jan"])
        #expect(try PeopleFile(Array("Id,Name\n1,Guest\n2\n3,Jane Doe".utf8)).skippedLines == [2, 3])
    }
}
