import AdminProtocol
import MailValues

extension ChangeDraft {
    func checkSource(_ change: PreparedChange, _ fields: ObjectRecord.Fields) throws(AdminProblem) {
        for name in ["node", "helloName"] where fields.text(name).map({ ObjectName.host($0) == nil }) == true
        {
            throw AdminProblem(.badRequest, "`\(name)` must be a host name")
        }
        let address = IPAddress(change.key.name)
        if let problem = SourceTerms(fields).problems(of: address, logins: configured.proxyLogins).first {
            throw problem.refusal
        }
        guard change.tenant == nil else { throw AdminProblem(.badRequest, "a source address has no tenant") }
        guard
            directory[change.key] != nil
                || directory.count(of: .source) + added[nil, default: 0] < Self.sourcesMost
        else {
            throw AdminProblem(.refused, "there are \(Self.sourcesMost) source addresses, which is the limit")
        }
    }
}
