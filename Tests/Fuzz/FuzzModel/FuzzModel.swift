import FilterValues
import MailValues
import MessageAnalysis
import SpamModel

private let weights = [UInt8](repeating: 0x80, count: 8 << 16)

/// Any octets give features as a message. As the numbers of a model file they are refused, or give finite points.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    let view = MessageView(MessageOctets(octets))
    let features = MessageFeatures(view, context: MailContext(receivedAt: Timestamp(seconds: 0)))
    precondition(features.keys.allSatisfy { Set($0).count == $0.count }, "each key counts once")
    _ = try? Model(file: octets)
    let fraudFeatures = FraudFeatures(view, features)
    let fraud = try? FraudModel(content: (octets + weights)[...])
    let found = fraud?.finding(for: fraudFeatures, circumstances: [], spamPoints: 0)
    precondition(found?.weight.isFinite != false, "points are finite")
    guard let model = try? Model(content: (octets + weights)[...]) else { return 0 }
    precondition(model.finding(for: features).weight.isFinite, "points are finite")
    return 0
}
