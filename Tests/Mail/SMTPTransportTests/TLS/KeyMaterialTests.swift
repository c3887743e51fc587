import MailValues
import TestSupport
import Testing

@testable import SMTPTransport

@Suite("Certificates and keys as people have them")
struct KeyMaterialTests {
    /// For mx.example.test and *.mail.example.test, by an authority that is no root.
    private static let leaf = """
        -----BEGIN CERTIFICATE-----
        MIIB6jCCAZGgAwIBAgIUJb2iOFpNOG1F9fm+ZsM50n257IswCgYIKoZIzj0EAwIw
        HDEaMBgGA1UEAwwRVGVzdCBpbnRlcm1lZGlhdGUwIBcNMjYxMjIyMTgzMTI5WhgP
        MjEyNjExMjgxODMxMjlaMBoxGDAWBgNVBAMMD214LmV4YW1wbGUudGVzdDBZMBMG
        ByqGSM49AgEGCCqGSM49AwEHA0IABABUE5l0lohY91wO5N7P7TTiTi48Yi+C1+c4
        E6Es1D4U/KrMHXn21fT8G7kkYmFrbJ16LqU70XdEWVLLFgo7aoijgbAwga0wLwYD
        VR0RBCgwJoIPbXguZXhhbXBsZS50ZXN0ghMqLm1haWwuZXhhbXBsZS50ZXN0MDoG
        CCsGAQUFBwEBBC4wLDAqBggrBgEFBQcwAoYeaHR0cDovL2NhLmV4YW1wbGUudGVz
        dC9pbnQuZGVyMB0GA1UdDgQWBBQyBDijkSsctsyR0wtVFSHKtOcdVDAfBgNVHSME
        GDAWgBQwZtKK6h2qNQzip1KkWJtqvivf/jAKBggqhkjOPQQDAgNHADBEAiBHjX4E
        pE5iQK2nZFmdB/N5Wmjckd7SHKH0swwUTbSPZQIgD7cRcJej0QgGkVkUS6tDR77j
        6QJ8ed0QyF+6vZI6yIM=
        -----END CERTIFICATE-----
        """
    private static let issuer = """
        -----BEGIN CERTIFICATE-----
        MIIBhjCCAS2gAwIBAgIULh8lwNqYXOOGx2S87ydM9Bn22g4wCgYIKoZIzj0EAwIw
        FDESMBAGA1UEAwwJVGVzdCByb290MCAXDTI2MTIyMjE4MzEyOVoYDzIxMjYxMTI4
        MTgzMTI5WjAcMRowGAYDVQQDDBFUZXN0IGludGVybWVkaWF0ZTBZMBMGByqGSM49
        AgEGCCqGSM49AwEHA0IABGpmLV8rurIRCYr94cbFqVXEVpbtzuTMeKcEwGJBxQwk
        6LrMMarUR5yVhrew9J1kq0/BSD1xBt3oXRr0CRrwmJKjUzBRMA8GA1UdEwEB/wQF
        MAMBAf8wHQYDVR0OBBYEFDBm0orqHao1DOKnUqRYm2q+K9/+MB8GA1UdIwQYMBaA
        FAskvFTyVHwcVjdJjQOJ2eMrC51WMAoGCCqGSM49BAMCA0cAMEQCIDyN7Fl2Uhnu
        tCGvxOq06+AX3CF4ttzFWYUUSWP2t5q4AiB3d3n6v3YDhvD8gz3pE+KJCjpr6YQf
        zQ+xF3NuCOLvrw==
        -----END CERTIFICATE-----
        """
    private static let root = """
        -----BEGIN CERTIFICATE-----
        MIIBfzCCASWgAwIBAgIUcrABlaf7QvXiz87RZzGEDQF38JkwCgYIKoZIzj0EAwIw
        FDESMBAGA1UEAwwJVGVzdCByb290MCAXDTI2MTIyMjE4MzEyOVoYDzIxMjYxMTI4
        MTgzMTI5WjAUMRIwEAYDVQQDDAlUZXN0IHJvb3QwWTATBgcqhkjOPQIBBggqhkjO
        PQMBBwNCAASdWtxtY3/um2MFDWRNiLPInzeotj4sw700BMF1bw9pS5tIy5h1YeX2
        cX9LCzRtd/9BFS+lSK/xzGRZN2Pdw583o1MwUTAdBgNVHQ4EFgQUCyS8VPJUfBxW
        N0mNA4nZ4ysLnVYwHwYDVR0jBBgwFoAUCyS8VPJUfBxWN0mNA4nZ4ysLnVYwDwYD
        VR0TAQH/BAUwAwEB/zAKBggqhkjOPQQDAgNIADBFAiEAlkG+ai97XDVN8o3OweYo
        /pI9mT8Zq0OLRa1NUSijCvACIHpwuXSbYfCpGwTNmSYAXoip1VXv57t027Gn0InX
        tiAh
        -----END CERTIFICATE-----
        """
    private static let key = """
        -----BEGIN EC PRIVATE KEY-----
        MHcCAQEEIB4zy3i8G1zsVn8dP/+fgreigKBa154iJsqe1vHSQOIIoAoGCCqGSM49
        AwEHoUQDQgAEAFQTmXSWiFj3XA7k3s/tNOJOLjxiL4LX5zgToSzUPhT8qswdefbV
        9PwbuSRiYWtsnXoupTvRd0RZUssWCjtqiA==
        -----END EC PRIVATE KEY-----
        """
    private static let keyWithPassword = """
        -----BEGIN ENCRYPTED PRIVATE KEY-----
        MIHsMFcGCSqGSIb3DQEFDTBKMCkGCSqGSIb3DQEFDDAcBAhSeurq6kosxwICCAAw
        DAYIKoZIhvcNAgkFADAdBglghkgBZQMEASoEEE7y9YJOy4QJ5VHckqxBzr8EgZBW
        btP21AtFLivn/G/NAbxQ1C2GQF+zv+qpBajvmEnK3Tx3Tj37LJeoJdwtAP95BvqE
        9ZzPY7HcVfByRAkgBHtLLkPJCfga4fzo9/ZlBjt/g5AkFiiMGUOcL7wT+BoFqPLG
        qRWPGaowFsiVrS47iAAR1Q4Gc/jhEznvFyl/TsKb+Xk4WaWXrMEaU2Dci8i36zA=
        -----END ENCRYPTED PRIVATE KEY-----
        """

    private static func identity(_ certificate: String, _ key: String = key) -> TLSIdentity {
        TLSIdentity(certificate: Array(certificate.utf8), key: Array(key.utf8), name: "mx.pem")
    }

    @Test("a damaged certificate in the middle of a chain is named, and not dropped")
    func damagedChain() {
        var lines = Self.issuer.split(separator: "\n")
        lines.remove(at: 3)
        let chain = [Self.leaf, lines.joined(separator: "\n"), Self.root].joined(separator: "\n")
        let error = #expect(throws: TLSConfigurationError.self) {
            try TLSServerContext(settings: TLSServerSettings(identities: [Self.identity(chain)]))
        }
        #expect(error?.description.hasPrefix("certificate 2 in mx.pem is damaged") == true)
    }

    struct Case: Sendable, CustomTestStringConvertible {
        let testDescription: String
        let octets: [UInt8]
        let words: String

        init(_ title: String, _ octets: [UInt8], _ words: String) {
            testDescription = title
            self.octets = octets
            self.words = words
        }
    }

    @Test(
        "a key that cannot be used is named for what it is, with the command that mends it",
        arguments: [
            Case("with a password", Array(keyWithPassword.utf8), "openssl pkey -in mx.pem"),
            Case(
                "PKCS#12", [0x30, 0x82, 4, 0x7C, 2, 1, 3, 0x30, 0x82, 4, 0x32, 6], "openssl pkcs12 -nocerts"),
            Case("DER", [0x30, 0x77, 2, 1, 1, 4, 0x20, 0x1E, 0x33, 0xCB], "openssl pkey -inform DER"),
            Case("a certificate", Array(leaf.utf8), "exchanged"),
            Case("OpenSSH", Array("-----BEGIN OPENSSH PRIVATE KEY-----\nAA\n".utf8), "ssh-keygen"),
            Case("nothing", [], "no PEM"),
        ])
    func namesKeys(_ sample: Case) {
        let identity = TLSIdentity(certificate: Array(Self.leaf.utf8), key: sample.octets, name: "mx.pem")
        let error = #expect(throws: TLSConfigurationError.self) {
            try TLSServerContext(settings: TLSServerSettings(identities: [identity]))
        }
        #expect(error?.description.contains(sample.words) == true, "\(error?.description ?? "")")
    }

    @Test(
        "a file without a certificate is named for what it is",
        arguments: [
            Case(
                "PKCS#12", [0x30, 0x82, 4, 0x7C, 2, 1, 3, 0x30, 0x82, 4, 0x32, 6], "openssl pkcs12 -nokeys"),
            Case("DER", [0x30, 0x82, 1, 0xEA, 0x30, 0x82, 1, 0x91, 0xA0, 3], "openssl x509 -inform DER"),
            Case("a key", Array(key.utf8), "exchanged"),
            Case("a request", Array("-----BEGIN CERTIFICATE REQUEST-----\nAA\n".utf8), "authority"),
        ])
    func namesCertificates(_ sample: Case) {
        let identity = TLSIdentity(certificate: sample.octets, key: Array(Self.key.utf8), name: "mx.pem")
        let error = #expect(throws: TLSConfigurationError.self) {
            try TLSServerContext(settings: TLSServerSettings(identities: [identity]))
        }
        #expect(error?.description.contains(sample.words) == true, "\(error?.description ?? "")")
    }

    @Test("a mark at the beginning, UTF-16 and line ends of old Macs do not hide a certificate")
    func readsForms() throws {
        let text = Self.leaf + "\n"
        let wide: [UInt8] = [0xFF, 0xFE] + text.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] }
        let old = Array(text.replacing("\n", with: "\r").utf8)
        for certificate in [[0xEF, 0xBB, 0xBF] + Array(text.utf8), wide, old] {
            let identity = TLSIdentity(certificate: certificate, key: Array(Self.key.utf8), name: "mx.pem")
            let context = try TLSServerContext(settings: TLSServerSettings(identities: [identity]))
            #expect(context.certificates.first?.names == ["*.mail.example.test", "mx.example.test"])
        }
    }

    @Test("a chain that begins with the issuer is refused with the place of the right certificate")
    func wrongOrder() {
        #expect(throws: TLSConfigurationError.wrongOrder(name: "mx.pem", place: 2)) {
            try TLSServerContext(
                settings: TLSServerSettings(identities: [Self.identity(Self.issuer + "\n" + Self.leaf)]))
        }
    }

    @Test("a chain with a gap, or without the issuer, is doubted")
    func doubtsChains() {
        #expect(Self.identity(Self.leaf + "\n" + Self.issuer).doubtAboutChain == nil)
        #expect(Self.identity(Self.leaf + "\n" + Self.issuer + "\n" + Self.root).doubtAboutChain == nil)
        let alone = Self.identity(Self.leaf).doubtAboutChain
        #expect(alone?.contains("lacks the certificate of its issuer (Test intermediate)") == true)
        let gap = Self.identity(Self.leaf + "\n" + Self.root).doubtAboutChain
        #expect(gap?.contains("certificate 2 in mx.pem did not sign certificate 1") == true)
        // A root that signs by itself has nothing between.
        #expect(Self.identity(TLSFixtures.host.certificate, TLSFixtures.host.key).doubtAboutChain == nil)
        #expect(Self.identity(TLSFixtures.authority).doubtAboutChain == nil)
    }

    @Test("a certificate for another name is doubted; a star stands for one label")
    func doubtsNames() {
        let identity = Self.identity(Self.leaf)
        for name in ["mx.example.test", "a.mail.example.test"] {
            #expect(identity.doubtAboutName(Domain(name)) == nil)
        }
        for name in ["mx2.example.test", "a.b.mail.example.test", "mail.example.test"] {
            #expect(identity.doubtAboutName(Domain(name))?.contains("not for \(name)") == true)
        }
    }
}
