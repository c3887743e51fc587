import Telemetry
import Testing

@Suite("Fields of an encoded event") struct EventLineTests {
    @Test("a field is found at each offset, also at the end, and never inside a text", arguments: 0..<20)
    func offsets(padding: Int) {
        let start = #"{"at":"\#(String(repeating: ",", count: padding)), n,\"n\":1""#
        let line = Array(#"\#(start),"name":["a\"\n\u0001ü"],"note":"","n":7}"#.utf8)
        #expect(EventLine.value("n", in: line) == "7")
        #expect(EventLine.text("name", in: line) == "a\"\n\u{1}ü")
        #expect(EventLine.text("note", in: line) == "")
        #expect(EventLine.value("no", in: line) == nil)
        #expect(EventLine.value("n", in: Array(line.prefix(padding))) == nil)
    }
}
