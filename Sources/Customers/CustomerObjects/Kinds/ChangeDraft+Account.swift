import AdminProtocol
import Cryptography
import MailValues
import RoutingPolicy
import SMTPProtocol

extension ChangeDraft {
    /// Returns a text that changes with the password, and when the account is disabled.
    func checkAccount(
        _ change: PreparedChange, _ fields: ObjectRecord.Fields, tenant: String?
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
        for sender in fields.list("senders") where sender != SenderScope.nobody {
            guard AccountFile.isSender(sender), !sender.hasPrefix("*@"), SenderScope([sender]) != nil else {
                throw AdminProblem(
                    .badRequest, "`senders`: \"\(sender.printable(limit: 80))\" is not valid",
                    advice: "use user@example.org, example.org, * or none")
            }
            let domain = Domain(sender.split(separator: "@").last ?? "")
            // A restored entry is harmless, because the domain is checked again for each message.
            guard let tenant, !isRestored(change), sender != "*", directory.tenant(of: domain) != tenant
            else { continue }
            throw AdminProblem(.refused, "`senders`: \(sender) is not in a domain of \(tenant)")
        }
        return Array(SHA256.digest(of: verifier.storedKey).prefix(6)).hexDigits
            + (fields.flag("disabled") ? "-" : "")
    }
}
