import AdminProtocol
import Cryptography
import MailAuthentication
import MailValues

extension ChangeDraft {
    func checkKey(
        _ change: PreparedChange, _ fields: inout ObjectRecord.Fields
    ) throws(AdminProblem) -> (tenant: String?, domain: String) {
        guard let (selector, name) = ObjectName.key(change.name),
            case let owner = directory.tenant(of: Domain(name)), change.tenant ?? owner == owner
        else {
            throw AdminProblem(
                .refused, "the tenant does not have the key's domain", advice: "add the domain first")
        }
        guard let key = try? SigningKey.read(fields.privateKey),
            fields.text("algorithm") ?? key.algorithm.rawValue == key.algorithm.rawValue
        else {
            throw AdminProblem(
                .refused, "the key has another algorithm", advice: "add a key with another selector")
        }
        let others = directory.items(in: .index(name, kind: ObjectKind.key.rawValue)).map(\.record).filter {
            $0.key != change.key
        }
        let signing = (others.map(\.fields) + [fields]).count { $0.text("use") ?? "signs" == "signs" }
        guard signing <= DKIMSigner.keysPerDomainMost, others.count < 4 * DKIMSigner.keysPerDomainMost else {
            throw AdminProblem(.refused, "\(name) has too many keys", advice: "retire or remove one first")
        }
        if fields.text("use") != "next" { fields["whenPublished"] = nil }
        fields["algorithm"] = [key.algorithm.rawValue]
        fields["record"] = [DKIMSigningKey(domain: name, selector: selector, key: key).record]
        if directory[change.key]?.fields["record"] != fields["record"] {
            try checkUnlocked(others.filter { $0.fields["record"] == fields["record"] })
        }
        return (directory[change.key].map(\.tenant) ?? owner, name)
    }
}
