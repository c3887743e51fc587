/// What a file holds where PEM with a certificate or a key was expected, and the command that makes it of use.
enum KeyMaterial: Equatable {
    case certificate, request, key, keyWithPassword, publicKey, sshKey, pkcs7, pkcs12, certificateInDER,
        keyInDER
    case nothing

    init(_ octets: [UInt8]) {
        if octets.first == 0x30, octets.count > 8 {
            self = Self.binary(octets)
            return
        }
        let text = String(decoding: octets, as: UTF8.self)
        if text.contains("ENCRYPTED PRIVATE KEY-----") || text.contains("Proc-Type: 4,ENCRYPTED") {
            self = .keyWithPassword
        } else if text.contains("BEGIN OPENSSH PRIVATE KEY-----") {
            self = .sshKey
        } else if text.contains("PRIVATE KEY-----") {
            self = .key
        } else if text.contains("BEGIN CERTIFICATE REQUEST-----")
            || text.contains("BEGIN NEW CERTIFICATE REQUEST-----")
        {
            self = .request
        } else if text.contains("BEGIN PKCS7-----") {
            self = .pkcs7
        } else if text.contains("PUBLIC KEY-----") {
            self = .publicKey
        } else {
            self = text.contains("BEGIN CERTIFICATE-----") ? .certificate : .nothing
        }
    }

    /// DER: what follows the length of the outer sequence tells them apart (RFC 7292 §4, RFC 5208 §5, RFC 5280 §4.1).
    private static func binary(_ octets: [UInt8]) -> KeyMaterial {
        let lengthOctets = octets[1] < 0x80 ? 0 : Int(octets[1] & 0x7F)
        let content = octets.dropFirst(2 + lengthOctets)
        if content.starts(with: [0x02, 0x01, 0x03]) { return .pkcs12 }
        if content.first == 0x02 { return .keyInDER }
        if content.first == 0x06 { return .pkcs7 }
        return content.first == 0x30 ? .certificateInDER : .nothing
    }

    /// Why there is no certificate in the file, with a remedy; nil: it has one, which the library does not understand.
    func problem(asCertificate file: String) -> String? {
        switch self {
        case .certificate: nil
        case .request: "it is the request for a certificate; use the certificate that the authority issued"
        case .key, .keyWithPassword, .keyInDER, .sshKey:
            "it holds a private key alone; are `certificate` and `key` exchanged?"
        case .publicKey: "it holds a public key alone"
        case .pkcs7: "it is PKCS#7; run: openssl pkcs7 -print_certs -in \(file) -out \(file).pem"
        case .pkcs12: "it is PKCS#12; run: openssl pkcs12 -nokeys -in \(file) -out \(file).pem"
        case .certificateInDER: "it is DER; run: openssl x509 -inform DER -in \(file) -out \(file).pem"
        case .nothing: "it holds no PEM"
        }
    }

    /// The same for a private key.
    func problem(asKey file: String) -> String? {
        switch self {
        case .key: nil
        case .keyWithPassword:
            "the key has a password, which a service cannot ask for; run: openssl pkey -in \(file) -out \(file).plain"
        case .certificate: "it holds a certificate and no key; are `certificate` and `key` exchanged?"
        case .request:
            "it is the request for a certificate; the key was made together with it, in another file"
        case .publicKey: "it holds the public key; the private one is in another file"
        case .sshKey:
            "it is a key in the form of OpenSSH; in a copy of it, run: ssh-keygen -p -N '' -m PEM -f COPY"
        case .pkcs7: "it is PKCS#7, which holds no keys"
        case .pkcs12: "it is PKCS#12; run: openssl pkcs12 -nocerts -nodes -in \(file) -out \(file).pem"
        case .keyInDER, .certificateInDER:
            "it is DER; run: openssl pkey -inform DER -in \(file) -out \(file).pem"
        case .nothing: "it holds no PEM"
        }
    }
}
