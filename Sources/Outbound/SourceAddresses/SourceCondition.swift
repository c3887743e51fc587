/// How far a source address may be used now. The default is without limit.
package struct SourceCondition: Sendable, Equatable {
    /// The percentage of its weight that counts. It rises in steps after a listing.
    package var percent = 100
    /// The operator suspended it, or this host does not have it. It is never used, not even as the least bad.
    package var isSuspended = false
    /// The sum of the weights of its listings, in tenths of a point. Above zero, it is not used.
    package var listedPoints = 0
    /// Providers for which the operator suspended it.
    package var suspendedFor: Set<String> = []
    /// Providers whose replies say that they block it.
    package var refusedBy: Set<String> = []
    /// The operator wants it used, whatever lists and providers say.
    package var isForced = false

    package init() {}

    /// - Parameter provider: nil asks about providers of which nothing is known.
    package func isUsable(for provider: String?) -> Bool { badness(for: provider) == 0 }

    /// Nil if it must not be used. A provider's refusal is worse than any listing, which the provider may ignore.
    func badness(for provider: String?) -> Int? {
        if isSuspended || provider.map(suspendedFor.contains) == true { return nil }
        return isForced ? 0 : listedPoints + (provider.map(refusedBy.contains) == true ? 1 << 32 : 0)
    }
}
