/// Runs rounds with a pause between them, until the task is cancelled. If events cause the work, use `Wakeup`.
///
/// - Parameter endsWithRound: Runs one more round after the cancellation, such as to store what is in memory.
package func repeating(
    every interval: Duration, waitsFirst: Bool = false, endsWithRound: Bool = false, _ round: () async -> Void
) async {
    if !waitsFirst { await round() }
    while await SharedTimer.pause(about: interval) { await round() }
    if endsWithRound { await round() }
}
