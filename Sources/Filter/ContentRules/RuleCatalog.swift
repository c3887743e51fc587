package import FilterValues

/// The rules that are written in Swift, because they compare or calculate.
package enum RuleCatalog {
    static let rules: [Rule] = [
        HostRules.all, ReceivedRules.all, SenderRules.all, HeaderRules.all, DateRules.all, BodyRules.all,
        LinkRules.all, FileLinkRules.all, ImpersonationRules.all,
    ].flatMap { $0 }

    package static var findingKinds: [FindingKind] { rules.filter(\.isReported).map(\.kind) }
}
