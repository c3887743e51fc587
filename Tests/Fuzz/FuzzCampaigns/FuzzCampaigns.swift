import Campaigns
import MailValues

@testable import CampaignDetection

nonisolated(unsafe) private var counts = CampaignCounts()

/// Reads the input as a drop and as another member's sighting, and sketches it as a text with a word for each octet.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    if let sketch = TextSketch(wordHashes: octets.map { UInt32($0) }) {
        precondition(TextSketch(sketch.fingerprint) == sketch && sketch.isSimilar(to: sketch))
    }
    if let drop = DropRecord(octets: octets) {
        precondition(DropRecord(octets: drop.octets) == drop, "what is written is read again")
    }
    guard let sighting = Sighting(octets: octets) else { return 0 }
    precondition(Sighting(octets: sighting.octets) == sighting, "what is written is read again")
    precondition(sighting.fingerprints.count <= Sighting.fingerprintsMost)
    precondition(sighting.fingerprints.allSatisfy(\.kind.isApproximate))
    let now = Timestamp(milliseconds: Int64(count) * 60_000)
    if case .campaign = counts.add(sighting, isOwn: false, now: now) {
        preconditionFailure("another member's sighting completes no campaign")
    }
    return 0
}
