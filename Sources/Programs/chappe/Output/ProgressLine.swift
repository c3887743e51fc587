/// A progress line that is overwritten in place. It is shown only on a terminal.
final class ProgressLine {
    private static let pause: Duration = .milliseconds(200)

    private let screen: Screen
    private var shownAt: ContinuousClock.Instant?

    init(on screen: Screen) { self.screen = screen }

    func show(_ text: String) {
        guard screen.isInteractive else { return }
        let now = ContinuousClock.now
        if let shownAt, now - shownAt < Self.pause { return }
        shownAt = now
        screen.showProgress("\r\u{1B}[K\(text)")
    }

    func clear() {
        if shownAt != nil { screen.showProgress("\r\u{1B}[K") }
        shownAt = nil
    }
}
