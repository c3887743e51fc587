import Cryptography
import Glibc
import SMTPTransport

extension PlanReader {
    /// Also checks what the web page needs besides its own section.
    func webTLS(_ identities: [TLSIdentity], accounts: [Account]) -> TLSServerContext? {
        let web = configuration.admin.web
        guard web.address != nil else { return nil }
        for name in Set(web.roles.keys).subtracting(accounts.map(\.name.text)).subtracting(
            web.certificates.values
        ).sorted() where !configuration.authentication.hasOtherUsers {
            note(
                .warning, "admin.web.roles.\(name)",
                "is not in `authentication.accounts`, so it cannot log in; run `chappe account add \(name)`")
        }
        for account in accounts where web.requiresSecondFactor && account.secondFactor == nil {
            let name = account.name.text
            guard web.roles[name] != nil else { continue }
            note(
                .warning, "admin.web.roles.\(name)",
                "has no second factor, so its password does not log in; run `chappe account totp \(name)`")
        }
        if access(ShippedFiles.folder + "/web/index.html", R_OK) != 0 {
            note(
                .error, "admin.web.address",
                "needs the files in \(ShippedFiles.folder)/web; install Chappe again")
        }
        guard web.usesTLS else { return nil }
        if configuration.tls.certificates.isEmpty {
            note(
                .error, "admin.web.address",
                "needs `tls.certificates` for HTTPS; add one, or use a loopback address")
        }
        guard !identities.isEmpty, !problems.hasErrors else { return nil }
        var settings = TLSServerSettings(identities: identities)
        settings.oldestVersion = .v12
        if !web.certificates.isEmpty { settings.clientCertificates = .asked(authorities: nil) }
        return take("admin.web.address") { try TLSServerContext(settings: settings) }
    }
}
