import AdminClient
import AdminProtocol
import ArgumentParser
import MailValues

/// `chappe await …`: lets a script wait for a condition.
struct AwaitCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "await", abstract: "Wait until the cluster is healthy, or all nodes run a version.",
        discussion: """
            healthy: this node's status is ok, and every member is up and normal. version=V: every member \
            runs version V. Members that have left are ignored, and so are warnings about limits, such as \
            those of the history or the quarantine. If the node does not answer, the command keeps trying.

            Exits 0 when the condition is met. At the timeout it exits 1, or 3 if the node did not answer \
            the last check.
            """)

    enum Goal: ExpressibleByArgument, Equatable {
        case healthy
        case shadowed
        case version(String)

        init?(argument: String) {
            switch argument {
            case "healthy": self = .healthy
            case "shadowed": self = .shadowed
            default:
                guard argument.hasPrefix("version="), argument.count > 8 else { return nil }
                self = .version(String(argument.dropFirst(8)))
            }
        }
    }

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @Argument(help: "Condition to wait for: healthy, or version=V.") var goal: Goal
    @Option(name: .long, help: "Maximum time to wait: 30s, 10m. With 0, the command checks once.")
    var timeout = Span(seconds: 600)

    private static let pause: Duration = .seconds(1)
    /// The last check gets this long for its answer, even if less time is left.
    private static let requestTimeoutShortest: Duration = .seconds(1)

    private struct Answer: Encodable {
        var schema = AdminAPI.schema
        var isSo: Bool
        var missing: [String]
    }

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        guard goal != .shadowed else {
            throw Complaint(
                "this version keeps no copies of queued messages on other nodes, so there is nothing to wait for",
                .usage)
        }
        let end = screen.now + .seconds(timeout.seconds)
        var isReached = true
        var missing: [String] = []
        var now: Timestamp? = screen.now
        while let time = now {
            let start = ContinuousClock.now
            do throws(AdminClient.Failure) {
                missing = try look(limited(client, to: end - time))
                isReached = true
                if missing.isEmpty { break }
            } catch {
                missing = [Complaint(error).message]
                isReached = false
            }
            let elapsed: Duration = ContinuousClock.now - start
            now = time + elapsed < end ? screen.pause(Self.pause) : nil
        }
        try screen.answer(
            form, Answer(isSo: missing.isEmpty, missing: missing),
            page: missing.isEmpty
                ? ["the condition is met"] : missing.map { Table.harmless("not yet: \($0)") })
        return missing.isEmpty ? .ok : isReached ? .partial : .unreachable
    }

    /// Keeps a request from outlasting --timeout. `--timeout 0` checks once, with the limit of `chappe status`.
    private func limited(_ client: AdminClient, to remaining: Duration) -> AdminClient {
        guard timeout.seconds > 0 else { return client.quick }
        return client.with(timeout: min(client.timeout, max(remaining, Self.requestTimeoutShortest)))
    }

    /// The conditions that are not met yet.
    private func look(_ client: AdminClient) throws(AdminClient.Failure) -> [String] {
        let status = try client.get(Routes.status)
        let members = status.cluster?.members ?? []
        switch goal {
        case .healthy:
            let unwell = members.compactMap { member -> String? in
                if member.state == .left { return nil }
                guard member.state == .alive else { return "\(member.name) is \(member.state.rawValue)" }
                // After a start, stored members count as alive until the failure detector has tried them.
                return member.silentSince == nil ? nil : "\(member.name) is not connected"
            }
            return status.problems.filter { $0.severity > .ok && $0.isAdvisory != true }.map(\.what) + unwell
        case .version(let version):
            guard !members.isEmpty else {
                return status.version == version ? [] : ["the node runs \(status.version)"]
            }
            return members.filter { $0.state != .left && $0.load?.version != version }.map {
                "\($0.name) runs \($0.load?.version ?? "an unknown version")"
            }
        case .shadowed: return []
        }
    }
}
