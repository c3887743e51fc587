import AdminProtocol
import MailValues
import Testing

@testable import EtcdService

extension EtcdCard {
    static func of(
        _ role: CoordinatorRole, host: Int = 1, generation: Int64 = 7, isFounding: Bool = false
    ) -> Self {
        .init(
            role: role, address: "192.0.2.\(host)", port: 7951, certificate: "", generation: generation,
            isFounding: isFounding)
    }
}

@Suite("The steps of a coordinator")
struct EtcdStepTests {
    private static let own = EtcdMember(id: 1, name: "a", peerURL: "https://192.0.2.1:7952")
    private static let unstarted = EtcdMember(id: 1, name: "", peerURL: own.peerURL, isLearner: true)
    private static let learner = EtcdMember(id: 1, name: "a", peerURL: own.peerURL, isLearner: true)
    private static let moved = EtcdMember(id: 1, name: "a", peerURL: "https://192.0.2.99:7952")
    private static let other = EtcdMember(id: 2, name: "b", peerURL: "https://192.0.2.2:7952")

    struct Case: Sendable {
        let role: CoordinatorRole
        /// Any of: founder, data, running, broken, stray, lonely (the other voter does not work).
        let facts: String
        let members: [EtcdMember]?
        let step: EtcdStep

        init(_ role: CoordinatorRole, _ facts: String, _ members: [EtcdMember]?, _ step: EtcdStep) {
            (self.role, self.facts, self.members, self.step) = (role, facts, members, step)
        }
    }

    @Test(
        "each situation has one next step",
        arguments: [
            Case(.joining, "founder", nil, .found),
            Case(.joining, "founder data", nil, .found),
            Case(.joining, "founder data running", [own], .become(.voter)),
            Case(.joining, "", nil, .wait),
            Case(.joining, "", [other], .addLearner),
            Case(.joining, "", [other, unstarted], .start(others: [other])),
            Case(.joining, "data running", [other, learner], .promote(1)),
            Case(.voter, "data running", [other, own], .wait),
            Case(.voter, "data running stray", [other, own], .remove(2)),
            Case(.voter, "data", [other, moved], .move(1)),
            Case(
                .joining, "data",
                [other, EtcdMember(id: 1, name: "a", peerURL: moved.peerURL, isLearner: true)], .remove(1)),
            // Without a quorum, nothing is founded and nothing is deleted.
            Case(.voter, "", nil, .become(.joining)),
            Case(.voter, "data broken", nil, .start(others: [])),
            Case(.leaving, "data running", nil, .wait),
            // Lost or damaged data
            Case(.voter, "", [other, own], .remove(1)),
            Case(.voter, "data broken", [other, own], .remove(1)),
            Case(.voter, "data broken running", [other, own], .wait),
            Case(.voter, "data", [other], .become(.joining)),
            Case(.joining, "data", [other], .erase),
            Case(.joining, "broken", [other], .erase),
            Case(.leaving, "data running", [other, own], .remove(1)),
            Case(.leaving, "data running lonely", [other, own], .wait),
            Case(.leaving, "data", [other], .become(.client)),
            Case(.leaving, "data running", [own], .become(.voter)),
        ])
    func steps(_ sample: Case) {
        let has = { (fact: String) in sample.facts.contains(fact) }
        let situation = EtcdSituation(
            node: "a", card: .of(sample.role), mayFound: has("founder"), hasData: has("data"),
            isRunning: has("running"),
            isBroken: has("broken"), members: sample.members, working: has("lonely") ? ["a"] : ["a", "b"],
            stray: has("stray") ? Self.other : nil)
        #expect(EtcdStep(situation) == sample.step)
    }

    @Test(
        "a member without a coordinator, and a learner that makes no progress, are removed after their time",
        arguments: [
            (own, CoordinatorRole.client, StrayWatch.unknownLongest),
            (other, .voter, StrayWatch.formerLongest),
            (learner, .joining, StrayWatch.learningLongest),
            (unstarted, .joining, StrayWatch.learningLongest),
        ])
    func strays(member: EtcdMember, role: CoordinatorRole, patience: Duration) {
        var watch = StrayWatch()
        let found = [.zero, patience - .milliseconds(1), patience].map {
            watch.stray(among: [member], cards: ["a": .of(role)], now: Timestamp(seconds: 100) + $0)
        }
        #expect(found == [nil, nil, member])
    }

    @Test("a voter stays for as long as its node is a coordinator")
    func keepsVoter() {
        var watch = StrayWatch()
        let found = [0, 9999].compactMap {
            watch.stray(among: [Self.moved], cards: ["a": .of(.voter)], now: Timestamp(seconds: $0))
        }
        #expect(found == [])
    }
}
