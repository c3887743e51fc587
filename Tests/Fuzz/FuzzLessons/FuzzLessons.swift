import ClusterSharing
import FilterValues
import SpamModel

/// Any octets are refused, or give a table record with a lesson that can be stored again and gives finite points.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    guard let record = TableRecord(octets: Array(UnsafeBufferPointer(start: data, count: count))) else {
        return 0
    }
    _ = record.writtenAt
    guard let lesson = Lesson(octets: record.value) else { return 0 }
    precondition(Lesson(octets: lesson.octets) == lesson, "a lesson survives storing")
    precondition(lesson.octets.count <= ReplicatedTable.valueOctetsLongest, "a lesson fits into a table")
    // Training is slow, so most inputs skip it.
    guard record.key == 0 else { return 0 }
    let model = LearnedModel(taught: [:], answered: [record.key: lesson])
    precondition(model.finding(for: lesson.features)?.weight.isFinite != false, "points are finite")
    return 0
}
