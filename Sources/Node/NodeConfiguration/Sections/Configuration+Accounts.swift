import AdminProtocol
import CustomerObjects
import SMTPProtocol

/// Reads `accounts` and `tokens`.
extension Configuration {
    static var accountsSection: Setting<Configuration> {
        Setting(
            custom: "accounts", "Further fields for the accounts in `authentication.accounts`.", .example(),
            showing: [
                .yaml("anna@acme.example:"), .yaml("  tenant: acme"), .yaml("  role: view"),
                .yaml("  disabled: false"), .yaml("  mailing: receipts"), .yaml("  mail-kind: transactional"),
                .yaml("  on-suppressed: drop"),
            ]
        ) { top, name, configuration in
            for (name, section) in top.section(name).objects(of: .account) {
                let fields = section.fields(of: .account, except: ["senders", "locked"])
                if fields["mailing"]?.first.map(DeliveryRequest.isLabel) == false {
                    section.error("mailing", DeliveryRequest.labelRule)
                }
                configuration.objects.add(
                    ObjectRecord(.account, name, tenant: section.tenant(), fields, origin: section.origin))
                section.finish()
            }
        }
    }

    static var tokensSection: Setting<Configuration> {
        let example = "panel: {role: view, digest: \(String(repeating: "ab", count: 32))}"
        return Setting(
            custom: "tokens",
            "Tokens, with the fields of `chappe token add`, such as `{account: NAME}`. `digest` is the SHA-256 of the secret.",
            .example(), showing: [.yaml(example)]
        ) { top, name, configuration in
            let (tokens, digest) = (top.section(name), "digest")
            var digests: Set<String> = []
            for (name, section) in tokens.objects(of: .token) {
                var fields = section.fields(of: .token, except: ["locked"])
                fields[digest] = section.value(digest, .text).map { [$0] }
                let tenant = section.tenant()
                do throws(AdminProblem) {
                    let terms = try TokenTerms(fields)
                    if !digests.insert(terms.digest).inserted {
                        section.error(digest, "is that of an earlier token; give each token its own secret")
                    }
                    configuration.objects.add(
                        ObjectRecord(
                            .token, name, tenant: tenant, index: terms.digest, terms.fields,
                            origin: section.origin))
                } catch { tokens.error(name, "is not valid: \(error)") }
                section.finish()
            }
        }
    }
}
