/// Places for what mostly takes a moment and sometimes takes forever: who is slow moves to a second share, so
/// that the slow never keep the quick from starting. Where no quick one is free, a few more are kept for who came last.
package struct TieredLimit: Sendable, Equatable {
    package enum Tier: Sendable, Equatable {
        case quick, slow
        /// To be given back, or up, as soon as its holder is slow.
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

    package var hasRoom: Bool { quickCount < quickLimit }
    package var hasRoomForNewest: Bool { hasRoom || reservedCount < reservedLimit }
    package var isCrowded: Bool { slowCount >= slowLimit }

    package mutating func enter() -> Tier {
        let tier: Tier = hasRoom || reservedLimit == 0 ? .quick : .reserved
        self[tier] += 1
        return tier
    }

    /// Moves one to the slow share; false: that is full too, and it stays where it is.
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
            precondition(newValue >= 0, "a place is left once, by who holds it")
            switch tier {
            case .quick: quickCount = newValue
            case .slow: slowCount = newValue
            case .reserved: reservedCount = newValue
            }
        }
    }
}
