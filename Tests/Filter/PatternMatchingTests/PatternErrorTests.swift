import PatternMatching
import Testing

@Suite("Refused patterns")
struct PatternErrorTests {
    @Test(
        "the error names the pattern that is invalid or too costly",
        arguments: ["(", "a*", "a(?=b)", "a\0", "(a{40}){40}", "a{\(Pattern.sizeLargest + 1)}"])
    func refused(expression: String) {
        let error = #expect(throws: PatternError.self) {
            try PatternSet([.expression("ok"), .expression(expression)])
        }
        #expect(error?.index == 1)
    }
}
