import AdminClient
import AdminProtocol
import ArgumentParser

/// `chappe can-stop`
struct CanStopCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "can-stop",
        abstract: "Check whether the node can stop now without risk to mail.",
        discussion: """
            Exits 0 if each queued message has a copy and another member accepts mail. In a cluster of three or \
            more, the others must also keep a majority. Otherwise it prints the reasons and exits 2.

            It also refuses while quarantined mail waits for its copy. \
            A drained member counts as stopped. The command takes no lock, so stop one member at a time.
            """)

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        try CheckupPage.tell(client.get(Routes.canStop), nothing: "the node can stop", form, on: screen)
    }
}

/// `chappe doctor`
struct DoctorCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "doctor", abstract: "Check the node and the cluster, and print how to fix each problem.",
        discussion:
            "It also tries the logins at smarthosts and directories. Exits 0 if there is no problem, 1 if something is degraded, 2 if something is critical."
    )

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        try CheckupPage.tell(client.get(Routes.doctor), nothing: "nothing is wrong", form, on: screen)
    }
}

/// Prints findings with their remedies, the most severe first.
enum CheckupPage {
    static func tell(
        _ checkup: Checkup, nothing: String, _ form: OutputOptions, on screen: Screen
    ) throws -> Outcome {
        let found = checkup.findings.sorted { $0.severity > $1.severity }
        try screen.answer(form, checkup, rows: found, page: found.isEmpty ? [nothing] : lines(found))
        return checkup.health.outcome
    }

    static func lines(_ findings: [Checkup.Finding]) -> [String] {
        var table = Table([("", .left), ("", .left)])
        for finding in findings {
            table.add([word(finding.severity), finding.what])
            if let advice = finding.advice { table.add(["", "-> \(advice)"]) }
        }
        return table.lines(withHeaders: false)
    }

    private static func word(_ severity: NodeStatus.Health) -> String {
        switch severity {
        case .ok: "ok"
        case .degraded: "WARN"
        case .critical: "CRITICAL"
        }
    }
}
