/// The node's certificates and the authorities that it trusts.
package struct TLSConfiguration: Sendable, Equatable {
    package struct Certificate: Sendable, Equatable {
        package var certificateFile: String
        package var keyFile: String
        package init(certificateFile: String, keyFile: String) {
            self.certificateFile = certificateFile
            self.keyFile = keyFile
        }

        /// False if one of the two settings is invalid.
        var isComplete: Bool { !certificateFile.isEmpty && !keyFile.isEmpty }

        static var settings: SettingTable<Self> {
            SettingTable<Self> {
                Setting(
                    "certificate", \.certificateFile, .file(), "PEM; followed by its intermediates",
                    .required("give the path of a PEM file"), .example("tls/mx.example.org.crt"))
                Setting(
                    "key", \.keyFile, .file(isSecret: true), "PEM; mode 0600 or stricter",
                    .required("give the path of a PEM file"), .example("tls/mx.example.org.key"))
            }
        }
    }

    package var certificates: [Certificate] = []
    package var clientAuthoritiesFile: String?
    package var serverAuthoritiesFile: String?
    package var clientCertificateHosts: [String] = []
    package init() {}

    static var settings: SettingTable<Self> {
        let empty = Certificate(certificateFile: "", keyFile: "")
        return SettingTable<Self> {
            Setting<Self>(
                custom: "certificates",
                """
                Server certificates. The node uses the one that matches the name that the client requests (SNI), or \
                else the first one. Each reload reads the files again.
                """, .example(), .perNode, showing: [.item(Certificate.settings.entries(defaults: empty))]
            ) { section, name, tls in
                let start = section.problems.all.count
                // An invalid item is kept, so that listeners do not also report a missing certificate.
                for item in section.sections(name) {
                    var certificate = empty
                    Certificate.settings.read(item, into: &certificate)
                    tls.certificates.append(certificate)
                }
                if tls.certificates.contains(where: \.isComplete) {
                    section.problems.tolerateKeyProblems(from: start)
                }
            }
            Setting(
                comment: """
                    Let's Encrypt: only root can read certbot's `live` directory, so copy the files after each \
                    renewal. Put these commands in /etc/letsencrypt/renewal-hooks/deploy/chappe, below `#!/bin/sh`, \
                    and give that file mode 0755. certbot runs it for every certificate of the machine:
                    [ "$RENEWED_LINEAGE" = /etc/letsencrypt/live/mx.example.org ] || exit 0
                    install -o chappe -m 600 "$RENEWED_LINEAGE/fullchain.pem" /etc/chappe/tls/mx.example.org.crt &&
                    install -o chappe -m 600 "$RENEWED_LINEAGE/privkey.pem" /etc/chappe/tls/mx.example.org.key &&
                    chappe reload
                    To make the first copy, run as root:
                    RENEWED_LINEAGE=/etc/letsencrypt/live/mx.example.org /etc/letsencrypt/renewal-hooks/deploy/chappe
                    """)
            Setting(
                "present-to", list: \.clientCertificateHosts, .domainPattern,
                "Next hops that get the certificate for `hostname` as a client certificate. `.example.net` means all subdomains."
            )
            Setting(
                "client-authorities", optional: \.clientAuthoritiesFile, .file(),
                "CA certificates (PEM) for verifying client certificates. Default: none.",
                .example("tls/clients.pem"), .comparedByContent)
            Setting(
                "server-authorities", optional: \.serverAuthoritiesFile, .file(),
                "CA certificates (PEM) for `tls: verify`, MTA-STS and REQUIRETLS. Default: the system's CA store.",
                .example("tls/servers.pem"), .needsRestart, .comparedByContent)
        }
    }
}
