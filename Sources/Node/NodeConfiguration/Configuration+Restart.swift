extension Configuration {
    /// The settings that differ from `old` and that a reload cannot apply. `place(of:)` accepts the names.
    package func settingsThatNeedRestart(since old: Configuration) -> [String] {
        Self.settings.restarts(from: old, to: self) + listenersThatNeedRestart(since: old.listeners)
    }

    /// Listeners are matched by name, so their order does not matter.
    private func listenersThatNeedRestart(since old: [ListenerConfiguration]) -> [String] {
        let settings = ListenerConfiguration.settings(in: self)
        return listeners.enumerated().flatMap { number, new -> [String] in
            let item = "listeners[\(number)]"
            guard let old = old.first(where: { $0.name == new.name }) else { return [item] }
            return settings.restarts(from: old, to: new).map { "\(item).\($0)" }
        }
    }
}
