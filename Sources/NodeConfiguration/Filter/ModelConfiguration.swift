package import FilterValues

package struct ModelConfiguration: Sendable, Equatable {
    package init() {}

    package var findingKinds: [FindingKind] { [] }

    /// The total score that this share of good mail reaches, such as 0.002. Nil if it was not measured.
    package func threshold(falsePositiveRate: Double) -> Double? { nil }

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        SettingTable<FilterConfiguration> {}
    }
}
