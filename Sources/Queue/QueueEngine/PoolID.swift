/// The number of an outbound pool. Mail of different pools is queued separately, also for one domain.
///
/// Pools are numbered from 0 without gaps, because the number is used as an array index. It is not stored.
package struct PoolID: Hashable, Sendable {
    package static let standard = PoolID(rawValue: 0)

    package let rawValue: UInt16

    package init(rawValue: UInt16) { self.rawValue = rawValue }
}
