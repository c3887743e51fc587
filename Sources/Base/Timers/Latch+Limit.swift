extension Latch {
    /// Opens the latch when the time is up. Unlike `Timeout`, it starts no task.
    package func wait(atMost limit: Duration) async {
        await SharedTimer.open(self, after: limit) { await wait() }
    }
}
