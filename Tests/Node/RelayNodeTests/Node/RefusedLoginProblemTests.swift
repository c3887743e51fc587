import AdminProtocol
import Delivery
import MailValues
import Testing

@testable import RelayNode

@Suite("A refused login in the status")
struct RefusedLoginProblemTests {
    @Test("degrades the node, and names the host and the credentials")
    func names() {
        let login = RefusedLogin(
            host: "smtp.example.net:587", credentials: "hub", code: 535, enhanced: EnhancedStatus(5, 7, 8))
        let problem = login.problem
        #expect(problem.severity == .degraded)
        #expect(
            problem.what.hasPrefix(
                "smtp.example.net:587 refuses the login with `credentials.hub` (535 5.7.8)"))
        #expect(problem.advice?.contains("chappe reload") == true)
    }
}
