import AdminProtocol
import Delivery

extension RefusedLogin {
    /// As `chappe status` and `chappe doctor` show it.
    var problem: NodeStatus.Problem {
        let status = enhanced.map { "\(code) \($0)" } ?? "\(code)"
        return .init(
            .degraded,
            "\(host) refuses the login with `credentials.\(credentials)` (\(status)) and accepts no mail from this node",
            advice:
                "correct its `user` or its password file, then `chappe reload`; with `oauth`, see runbooks/xoauth2.md"
        )
    }
}
