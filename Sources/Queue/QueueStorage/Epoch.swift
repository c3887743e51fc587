import MailValues
import QueueEngine

/// Counts the restores and repairs of the store, and has the hold that the last one placed.
///
/// Every value records the epoch in which it was written. Messages of an older epoch are held without being
/// rewritten. An amendment, such as a release, is written in the current epoch and ends that.
struct Epoch: Equatable, Sendable {
    var number: UInt64 = 0
    var hold: Envelope.Hold?
}
