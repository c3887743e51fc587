import QueueEngine
import Testing

@Suite("The size of Envelope")
struct EnvelopeSizeTests {
    @Test("it is one reference, because each message copies it many times")
    func size() { #expect(MemoryLayout<Envelope>.size == MemoryLayout<AnyObject>.size) }
}
