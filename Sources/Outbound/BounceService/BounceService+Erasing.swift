import Bounces
import MailValues
import QueueEngine
import Timers

/// Each member replaces the entries of erased addresses itself, with the same result.
extension BounceService {
    private static let erasedPerCommit = 1000
    private static let loadPatience = Duration.seconds(5)

    /// Applies `afterErasing` to the stored entries, also while the list is off. Reads on the caller's thread.
    package func erase() async throws {
        if !suppresses, !list.isLoaded { try list.load() }
        guard await list.loading.wait(atMost: Self.loadPatience, until: { self.list.isLoaded }) else {
            throw StoreError.sick(detail: "the suppression list is not loaded yet")
        }
        let buckets = (0..<SuppressionList.bucketCount).map(KeyRange.init(bucket:))
        var cursor: UInt64? = 0
        while let after = cursor {
            try Task.checkCancellation()
            var erased: [Suppression] = []
            func take(_ record: [UInt8]) -> Bool {
                if let entry = Suppression(record: record), afterErasing(entry) != entry {
                    erased.append(entry)
                }
                return erased.count < Self.erasedPerCommit && !Task.isCancelled
            }
            cursor = try list.scan(buckets, after: after, where: { _ in true }, take)
            // The replacement comes first and ignores the limit, so that no opt-out is ever missing.
            _ = try await list.change(erased.compactMap { afterErasing($0) }, countMost: .max / 2) { new, _ in
                new
            }
            try await list.delete(erased)
        }
    }

    /// The address, and its pseudonym if it was erased.
    func names(of address: ListAddress) -> [ListAddress] {
        pseudonym(address).map { [address, $0] } ?? [address]
    }
}
