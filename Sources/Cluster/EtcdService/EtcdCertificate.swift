internal import COpenSSL

/// The self-signed certificate with which a node is a client, a server and a peer of etcd.
///
/// Each node trusts exactly the certificates of the current members. So there is no authority whose key could be stolen,
/// and a certificate need not expire.
enum EtcdCertificate {
    /// A certificate and its new private key, in PEM. Nil if OpenSSL fails.
    static func make(address: String) -> String? {
        let (context, certificate) = (EVP_PKEY_CTX_new_from_name(nil, "EC", nil), X509_new())
        var key: OpaquePointer?
        defer {
            EVP_PKEY_CTX_free(context)
            EVP_PKEY_free(key)
            X509_free(certificate)
            ERR_clear_error()
        }
        guard let certificate, EVP_PKEY_keygen_init(context) == 1,
            EVP_PKEY_CTX_set_group_name(context, "P-256") == 1, EVP_PKEY_generate(context, &key) == 1,
            describe(certificate, address: address), X509_set_pubkey(certificate, key) == 1,
            X509_sign(certificate, key, EVP_sha256()) > 0
        else { return nil }
        return written {
            PEM_write_bio_X509($0, certificate) == 1
                && PEM_write_bio_PrivateKey($0, key, nil, nil, 0, nil, nil) == 1
        }
    }

    /// The first certificate of a PEM text, alone.
    ///
    /// - Parameter ownAddress: If given, the certificate must be for it, and the text must contain its key.
    static func first(in text: String, ownAddress: String? = nil) -> String? {
        defer { ERR_clear_error() }  // the error queue belongs to the thread, and TLS reads it
        // Without the callbacks, OpenSSL would ask for a password on the terminal.
        guard let certificate = read(text, { PEM_read_bio_X509($0, nil, { _, _, _, _ in -1 }, nil) }) else {
            return nil
        }
        defer { X509_free(certificate) }
        if let ownAddress {
            let key = read(text) { PEM_read_bio_PrivateKey($0, nil, { _, _, _, _ in -1 }, nil) }
            defer { EVP_PKEY_free(key) }
            guard key != nil, X509_check_private_key(certificate, key) == 1,
                X509_check_ip_asc(certificate, ownAddress, 0) == 1
            else { return nil }
        }
        return written { PEM_write_bio_X509($0, certificate) == 1 }
    }

    private static func read(_ text: String, _ parse: (OpaquePointer) -> OpaquePointer?) -> OpaquePointer? {
        text.withCString { start in
            guard let memory = BIO_new_mem_buf(start, -1) else { return nil }
            defer { BIO_free(memory) }
            return parse(memory)
        }
    }

    private static func describe(_ certificate: OpaquePointer, address: String) -> Bool {
        // OpenSSL finds a trusted certificate by its subject, so each needs its own.
        let (serial, subject) = (UInt64.random(in: 1..<1 << 63), X509_get_subject_name(certificate))
        let name = Array("chappe \(String(serial, radix: 16))".utf8)
        let extensions = [
            (NID_subject_alt_name, "IP:\(address)"), (NID_ext_key_usage, "serverAuth,clientAuth"),
            (NID_basic_constraints, "critical,CA:FALSE"),
        ]
        return X509_set_version(certificate, Int(X509_VERSION_3)) == 1
            && ASN1_INTEGER_set_uint64(X509_get_serialNumber(certificate), serial) == 1
            && X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_FLAG, name, CInt(name.count), -1, 0) == 1
            && X509_set_issuer_name(certificate, subject) == 1
            && ASN1_TIME_set_string_X509(X509_getm_notBefore(certificate), "19700101000000Z") == 1
            && ASN1_TIME_set_string_X509(X509_getm_notAfter(certificate), "99991231235959Z") == 1
            && extensions.allSatisfy { kind, value in
                guard let field = X509V3_EXT_nconf_nid(nil, nil, kind, value) else { return false }
                defer { X509_EXTENSION_free(field) }
                return X509_add_ext(certificate, field, -1) == 1
            }
    }

    private static func written(by write: (OpaquePointer) -> Bool) -> String? {
        guard let memory = BIO_new(BIO_s_mem()) else { return nil }
        defer { BIO_free(memory) }
        guard write(memory) else { return nil }
        var text = [UInt8](repeating: 0, count: BIO_ctrl_pending(memory))
        BIO_read(memory, &text, CInt(text.count))
        return String(decoding: text, as: UTF8.self)
    }
}
