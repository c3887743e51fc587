import AdminProtocol
import Cryptography
import MailValues
import RoutingPolicy
import SMTPProtocol

extension ChangeDraft {
    /// Returns a text that changes with the password, and when the account is disabled.
    func checkAccount(
        _ change: PreparedChange, _ fields: inout ObjectRecord.Fields, _ old: ObjectRecord?, tenant: String?
    ) throws(AdminProblem) -> String {
        guard let verifier = fields.text("verifier").flatMap({ ScramVerifier(text: $0) }) else {
            throw AdminProblem(.badRequest, "an account needs a `password`, or a valid `verifier`")
        }
        guard fields.text("totp").map({ $0 == "none" || TOTPSecret(base32: $0) != nil }) ?? true else {
            throw AdminProblem(.badRequest, "`totp` must have 32 letters and digits from 2 to 7, or be none")
        }
        guard fields.text("mailing").map(DeliveryRequest.isLabel) ?? true else {
            throw AdminProblem(.badRequest, "`mailing` \(DeliveryRequest.labelRule)")
        }
        // Each login costs that many rounds, and anybody can try one.
        guard
            author.tenant == nil || change.fields["verifier"] == nil
                || verifier.iterations <= 10 * ScramVerifier.iterationsDefault
        else { throw AdminProblem(.badRequest, "`verifier` has too many iterations") }
        let earlier = Set(old?.fields.list("senders") ?? [])
        for sender in fields.list("senders") where sender != SenderScope.nobody {
            guard AccountFile.isSender(sender), !sender.hasPrefix("*@"), SenderScope([sender]) != nil else {
                throw AdminProblem(
                    .badRequest, "`senders`: \"\(sender.printable(limit: 80))\" is not valid",
                    advice: "use user@example.org, example.org, * or none")
            }
            let domain = Domain(sender.split(separator: "@").last ?? "")
            // An earlier or restored entry is harmless, because the domain is checked again for each message.
            guard let tenant, !isRestored(change), sender != "*", !earlier.contains(sender),
                directory.tenant(of: domain) != tenant
            else { continue }
            throw AdminProblem(.refused, "`senders`: \(sender) is not in a domain of \(tenant)")
        }
        return setPassword(change, &fields, verifier, old) + (fields.flag("disabled") ? "-" : "")
    }

    /// Returns a digest of the password as it was given. It outlasts a conversion, so the same hash again changes nothing.
    private func setPassword(
        _ change: PreparedChange, _ fields: inout ObjectRecord.Fields, _ verifier: ScramVerifier,
        _ old: ObjectRecord?
    ) -> String {
        let (before, known) = (old?.fields ?? [:], String(old?.index.prefix { $0 != "-" } ?? ""))
        let hash = change.fields.text("passwordHash")
        let digest = Array(SHA256.digest(of: hash.map { Array($0.utf8) } ?? verifier.storedKey).prefix(6))
            .hexDigits
        let isSame = hash == nil ? fields["verifier"] == before["verifier"] : known.hasPrefix(digest)
        for name in ["verifier", "passwordHash"] { fields[name] = (isSame ? before : change.fields)[name] }
        fields["hashScheme"] = fields.text("passwordHash").flatMap { try? [PasswordHash($0).scheme] }
        return isSame || change.change.isConversion == true ? known : digest
    }
}
