import MailValues

/// All chance of a simulation: the same seed gives the same run.
package struct Chance: RandomNumberGenerator, Sendable {
    private var random: SplitMix

    package init(seed: UInt64) {
        random = SplitMix(seed: seed &* 0x9E37_79B9_7F4A_7C15 ^ 0xD1B5_4A32_D192_ED03)
    }

    package mutating func next() -> UInt64 { random.next() }

    mutating func happens(_ probability: Double) -> Bool {
        probability > 0 && fraction() < probability
    }

    /// From 0 to 1, 1 excluded.
    mutating func fraction() -> Double { Double(next() >> 11) * 0x1p-53 }
}
