/// Where a value was read, for checks that report a problem with it.
struct ValueContext {
    /// The full name in backticks, for messages.
    let setting: String
    let place: Place
    let paths: PathReader

    func error(_ message: String) { paths.problems.error(at: place, "\(setting): \(message)") }
    func warning(_ message: String) { paths.problems.warning(at: place, "\(setting): \(message)") }
}
