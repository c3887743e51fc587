/// A concurrency limit for operations that are usually quick but sometimes hang.
///
/// A slow operation moves to a second tier, so that it does not block new ones. If the quick tier is full, a
/// small reserved tier admits the newest operations.
package struct TieredLimit: Sendable, Equatable {
    package enum Tier: Sendable, Equatable {
        case quick, slow
        /// A slow operation must leave this tier soon: it moves, is cancelled or times out.
        case reserved
    }

    package let quickLimit: Int
    package let slowLimit: Int
    package let reservedLimit: Int
    package private(set) var quickCount = 0
    package private(set) var slowCount = 0
    package private(set) var reservedCount = 0

    package init(quickLimit: Int, slowLimit: Int, reservedLimit: Int = 0) {
        self.quickLimit = quickLimit
        self.slowLimit = slowLimit
        self.reservedLimit = reservedLimit
    }

    package var hasCapacity: Bool { quickCount < quickLimit }
    package var hasCapacityForNewest: Bool { hasCapacity || reservedCount < reservedLimit }
    package var isCrowded: Bool { slowCount >= slowLimit }

    package mutating func enter() -> Tier {
        let tier: Tier = hasCapacity || reservedLimit == 0 ? .quick : .reserved
        self[tier] += 1
        return tier
    }

    /// Moves one operation to the slow tier. Returns false if that tier is full.
    package mutating func becameSlow(_ tier: Tier) -> Bool {
        guard !isCrowded else { return false }
        self[tier] -= 1
        slowCount += 1
        return true
    }

    package mutating func leave(_ tier: Tier) { self[tier] -= 1 }

    private subscript(tier: Tier) -> Int {
        get {
            switch tier {
            case .quick: quickCount
            case .slow: slowCount
            case .reserved: reservedCount
            }
        }
        set {
            precondition(newValue >= 0, "a slot was released twice")
            switch tier {
            case .quick: quickCount = newValue
            case .slow: slowCount = newValue
            case .reserved: reservedCount = newValue
            }
        }
    }
}
