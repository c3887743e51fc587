import AdminClient
import AdminProtocol
import ArgumentParser
import Membership

/// `chappe drain`
struct DrainCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "drain", abstract: "Stop accepting new SMTP sessions on a node. Delivery continues.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var other: OtherMemberOptions

    @Option(name: .long, help: "Reason, recorded in the event log.")
    var reason: String

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        other.warnOfSolePools(
            "that mail waits on the other members until `chappe undrain`", client, on: screen)
        let given = try other.give(.drain, "drains", reason: reason, client, form, on: screen)
        if let given { return given.outcome }
        try DrainPage.tell(client.send(DrainRequest(reason: reason), to: Routes.drain), form, on: screen)
        return .ok
    }
}

/// `chappe undrain`
struct UndrainCommand: ReportingCommand {
    static let configuration = CommandConfiguration(
        commandName: "undrain", abstract: "Accept new sessions on a drained node again.")

    @OptionGroup var node: NodeOptions
    @OptionGroup var form: OutputOptions
    @OptionGroup var other: OtherMemberOptions

    @Option(name: .long, help: "Reason, recorded in the event log.")
    var reason = "taken back by an operator"

    func perform(with client: AdminClient, on screen: Screen) throws -> Outcome {
        let given = try other.give(
            .drain, "accepts mail again", isLifted: true, reason: reason, client, form, on: screen)
        if let given { return given.outcome }
        try DrainPage.tell(
            client.send(DrainRequest(reason: reason), to: Routes.undrain), form, on: screen)
        return .ok
    }
}

enum DrainPage {
    static func tell(_ answer: DrainAnswer, _ form: OutputOptions, on screen: Screen) throws {
        let sentence =
            "\(answer.isDraining ? "draining" : "accepting mail"): \(Wording.count(answer.sessions, "session")), "
            + "\(Wording.count(answer.activeDeliveries)) being delivered, "
            + "\(Wording.count(answer.queuedMessages)) in the queue"
        try screen.answer(form, answer, page: [sentence])
    }
}
