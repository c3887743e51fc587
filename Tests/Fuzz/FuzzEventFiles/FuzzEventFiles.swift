import AdminProtocol
import FoundationEssentials
import Telemetry

/// `chappe queue sort` looks into any line of a file, and then may decode it.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let line = UnsafeRawBufferPointer(start: data, count: count)
    let id = EventLine.value("id", in: line)
    precondition(EventLine.has(field: "id", line) == (id != nil), "a field that is there has a value")
    _ = EventLine.value("operation", in: line)
    guard let event = try? JSONDecoder().decode(EventRecord.self, from: Data(line)) else { return 0 }
    let again = try? JSONDecoder().decode(EventRecord.self, from: JSONEncoder().encode(event))
    precondition(again?.id == event.id && again?.fields == event.fields, "an event comes back from its text")
    return 0
}
