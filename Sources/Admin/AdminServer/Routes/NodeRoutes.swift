import AdminProtocol

extension AdminBackend {
    /// The handlers for status, configuration and maintenance.
    var nodeOperations: [AdminOperation] {
        let tasks = StoreTask.allCases.map { task in
            Routes.store(task).answerBody { body, caller in
                guard task != .backup || body.directory?.hasPrefix("/") == true else {
                    throw AdminProblem(
                        .badRequest, "a backup needs a directory",
                        advice: "give an absolute path that does not exist yet")
                }
                return try await self.store(task, body, by: caller)
            }
        }
        return tasks + [
            Routes.version.answer { _ in await self.version() },
            Routes.status.answer { _ in try await self.status() },
            Routes.metrics.answerRaw { _ in .text(await self.metrics(), type: MetricsServer.contentType) },
            Routes.selftest.answer { _ in try await self.selftestFacts() },
            Routes.check.answer { _ in try await self.checkConfiguration() },
            Routes.account.answer { AccountAnswer(exists: await self.hasAccount(try $0.required("name"))) },
            Routes.reload.answer { try await self.reloadConfiguration(by: $0.caller) },
            Routes.drain.answerBody { try await self.drain(true, reason: Reason.checked($0.reason), by: $1) },
            Routes.undrain.answerBody {
                try await self.drain(false, reason: Reason.checked($0.reason), by: $1)
            },
        ]
    }
}
