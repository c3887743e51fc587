extension PostfixImport {
    /// `tls.certificates`. It is a comment if the node cannot use any of them.
    func certificates() -> YAMLEntry {
        var pairs: [(parameters: [String], files: PostfixMachine.Certificate)] = []
        let chain = parameters.words("smtpd_tls_chain_files")
        if chain.count > 2 {
            report("smtpd_tls_chain_files", .notTaken, "it names more than one key and one certificate")
            steps.append("Add the files of `smtpd_tls_chain_files` to `tls.certificates`.")
        } else if let key = chain.first, let certificate = chain.last {
            pairs.append((["smtpd_tls_chain_files"], (certificate, key)))
        }
        for kind in chain.isEmpty ? ["", "ec"] : [] {
            let names = ["smtpd_tls_\(kind)cert_file", "smtpd_tls_\(kind)key_file"]
            let certificate = parameters[names[0]]
            if !["", "none"].contains(certificate) {
                pairs.append((names, (certificate, parameters[names[1]])))
            }
        }
        var (usable, others): ([[YAMLEntry]], [[YAMLEntry]]) = ([], [])
        for (names, files) in pairs {
            do {
                let adopted = try machine.adoptCertificate(files)
                usable.append([YAMLEntry("certificate", adopted.certificate), YAMLEntry("key", adopted.key)])
                for name in names { report(ifSet: name, as: .taken, "tls.certificates") }
                if adopted != files {
                    steps.append(
                        "The files in `tls.certificates` are copies. Copy them again after each renewal.")
                }
            } catch {
                others.append([YAMLEntry("certificate", files.certificate), YAMLEntry("key", files.key)])
                for name in names { report(ifSet: name, as: .notTaken, error.description) }
                steps.append("Complete `tls.certificates`: \(error).")
            }
        }
        return usable.isEmpty
            ? YAMLEntry("certificates", value: .sections(others)).inactive
            : YAMLEntry("certificates", value: .sections(usable))
    }
}
