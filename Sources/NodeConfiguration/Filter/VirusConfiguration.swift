package import FilterValues

package struct VirusConfiguration: Sendable, Equatable {
    package init() {}

    package var findingKinds: [FindingKind] { [] }

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        SettingTable<FilterConfiguration> {}
    }
}
