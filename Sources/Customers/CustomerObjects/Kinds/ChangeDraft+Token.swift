import AdminProtocol

extension ChangeDraft {
    func checkToken(
        _ change: PreparedChange, _ fields: inout ObjectRecord.Fields
    ) throws(AdminProblem) -> String {
        let terms = try TokenTerms(fields)
        fields = terms.fields
        let twins = directory.items(in: .index(terms.digest, kind: ObjectKind.token.rawValue))
        guard twins.allSatisfy({ $0.record.key == change.key }), !indices.contains(terms.digest) else {
            throw AdminProblem(.refused, "this secret cannot be used", advice: "choose another")
        }
        if let name = fields.text("account").map(directory.accountName) {
            fields["account"] = [name]
            guard let account = directory.record(.account, name), account.tenant == change.tenant else {
                throw AdminProblem(.refused, "\(change.tenant ?? "the provider") has no account \(name)")
            }
        }
        return terms.digest
    }
}
