import HandoverProtocol
import MailValues
import Testing

@Suite("Handover scripts") struct HandoverScriptTests {
    @Test("the scripts are found")
    func areFound() throws { #expect(try !HandoverScript.all().isEmpty) }

    @Test("each event causes exactly the listed actions", arguments: try HandoverScript.all())
    func plays(_ script: HandoverScript) throws {
        var machine = HandoverMachine(me: HandoverNotation.me, epoch: 0, nonce: HandoverNotation.nonce)
        var now = Uptime.start
        try #require(!script.steps.isEmpty)
        for step in script.steps {
            let place: Comment = "\(script.name):\(step.line): \(step.event)"
            var actions: [HandoverMachine.Action] = []
            for event in try HandoverNotation.events(step.event, now: &now) {
                machine.handle(event, now: now, &actions)
            }
            let seen = actions.map(HandoverNotation.text(of:))
            try #require(seen == step.actions, place)
            if let state = step.state {
                #expect(HandoverNotation.state(of: machine.leavingNode, now: now) == state, place)
            }
        }
    }
}
