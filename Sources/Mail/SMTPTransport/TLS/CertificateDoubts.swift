internal import COpenSSL
package import MailValues

/// What other mail systems will not like about a certificate that OpenSSL takes.
extension TLSIdentity {
    /// Whether clients that verify would take it for any name at all.
    package var doubtAboutChain: String? { doubtAboutChain(PEM.certificates(in: certificate)) }

    /// Why clients that connect to `hostname` and verify would refuse it.
    package func doubtAboutName(_ hostname: Domain) -> String? {
        PEM.certificates(in: certificate).first.flatMap { doubtAboutName($0.certificate, hostname) }
    }

    private func doubtAboutName(_ leaf: borrowing PeerCertificate, _ hostname: Domain) -> String? {
        let names = leaf.names
        guard let wanted = hostname.aLabel?.name else { return nil }
        guard !names.isEmpty else {
            return "\(name) has no subjectAltName, so clients that verify refuse it; "
                + "see: openssl x509 -noout -text -in \(name)"
        }
        // RFC 9525 §6.3: a star stands for exactly one label.
        let parent = wanted.firstIndex(of: ".").map { "*" + wanted[$0...] }
        guard !names.contains(wanted), !names.contains(where: { $0 == parent }) else { return nil }
        let shown = names.prefix(3).joined(separator: ", ") + (names.count > 3 ? ", …" : "")
        return
            "\(name) is for \(shown) and not for \(wanted); see: openssl x509 -noout -ext subjectAltName -in \(name)"
    }

    private func doubtAboutChain(_ chain: [PEM.Item]) -> String? {
        for (number, (certificate, issuer)) in zip(chain, chain.dropFirst()).enumerated()
        where !issuer.certificate.issued(certificate.certificate) {
            return
                "certificate \(number + 2) in \(name) did not sign certificate \(number + 1): they are in the wrong "
                + "order, or one is missing. The node's own comes first, then each one's issuer; see: "
                + "openssl storeutl -noout -text -certs \(name)"
        }
        guard chain.count == 1, let leaf = chain.first, leaf.certificate.namesPlaceOfIssuer,
            !leaf.certificate.issued(leaf.certificate)
        else { return nil }
        let issuer = leaf.certificate.issuerName.map { " (\($0))" } ?? ""
        return
            "\(name) lacks the certificate of its issuer\(issuer), so clients that verify refuse it: append it, or use "
            + "the authority's full chain (certbot: fullchain.pem); see: openssl x509 -noout -ext authorityInfoAccess "
            + "-in \(name)"
    }
}

extension PeerCertificate {
    /// By names and key identifiers; the signature is not checked.
    borrowing func issued(_ other: borrowing PeerCertificate) -> Bool {
        let issuer = lend { $0 }
        return other.lend { X509_check_issued(issuer, $0) == X509_V_OK }
    }

    /// Authorities of the web say where their own certificate can be had (RFC 5280 §4.2.2.1): then it is no root.
    var namesPlaceOfIssuer: Bool { lend { X509_get_ext_by_NID($0, NID_info_access, -1) >= 0 } }

    var issuerName: String? {
        lend { raw in
            var text = [CChar](repeating: 0, count: 128)
            let count = X509_NAME_get_text_by_NID(
                X509_get_issuer_name(raw), NID_commonName, &text, CInt(text.count))
            guard count > 0 else { return nil }
            let octets = text.prefix(Int(count)).map { UInt8(bitPattern: $0) }
            return String(decoding: octets, as: UTF8.self).printable(limit: 80)
        }
    }

    /// Whether this certificate belongs to a key.
    borrowing func fits(_ key: OpaquePointer) -> Bool {
        let fits = lend { X509_check_private_key($0, key) == 1 }
        ERR_clear_error()
        return fits
    }
}
