import HTTPServing
import Logging
import ServiceLifecycle

/// Runs a server. On cancellation, running requests finish first.
///
/// - Parameter grace: how long running requests may take.
func runUntilCancelled(_ service: some Service, grace: Duration = .seconds(5)) async throws {
    var configuration = ServiceGroupConfiguration(services: [service], logger: .silent)
    configuration.maximumGracefulShutdownDuration = grace
    let group = ServiceGroup(configuration: configuration)
    // The task does not inherit the cancellation, which is the point of it.
    let running = Task { try await group.run() }
    try await withTaskCancellationHandler {
        try await running.value
    } onCancel: {
        Task { await group.triggerGracefulShutdown() }
    }
}
