import MailValues
import Testing

@Suite("Values that are copied on write")
struct CopyOnWriteTests {
    @Test("a change does not reach an earlier copy")
    func independence() {
        let first = CopyOnWrite([1])
        var second = first
        #expect(first == second)
        second.value.append(2)
        #expect(first.value == [1] && second.value == [1, 2] && first != second)
    }

    @Test("a value without copies changes in place")
    func inPlace() {
        var numbers = CopyOnWrite(Array(0..<100))
        let before = numbers.value.withUnsafeBytes { Int(bitPattern: $0.baseAddress) }
        numbers.value[0] = 7
        #expect(numbers.value.withUnsafeBytes { Int(bitPattern: $0.baseAddress) } == before)
    }
}
