/// The rule for clocks that are ahead: a change is dated after the one that it replaces, and an implausible time loses.
extension Timestamp {
    /// This time, or a later one if that is needed to replace a change of the time `old`.
    package func after(_ old: Timestamp?) -> Timestamp {
        max(self, old.map { $0 + .milliseconds(1) } ?? self)
    }

    /// Whether a member's time can be right.
    package func isPlausible(now: Timestamp, lead: Duration = .seconds(600)) -> Bool { self - now < lead }
}
