import Cryptography
import Testing

/// The hashes with a label are from `doveadm pw` of Dovecot 2.3.
@Suite("Hashes of other systems")
struct PasswordHashTests {
    @Test(
        "accept their password and no other",
        arguments: [
            "{SHA512-CRYPT}$6$kh1pGnfrOdeSAMWP$JKK.7ob.s4mJAh5O5qxYa4Nm5M4uDzkifWXqFz2ZP0Ja/3L.wIrpulHufmysfrGf1ECPDRDHKRjB1KlyLEJMT1",
            "{SHA256-CRYPT}$5$vPG2cbKPL79vUT7d$N7CjaqEg7pu5CI4HEBz31vG/OIMK7YFzJgidNxt9apD",
            "{MD5-CRYPT}$1$oyqPEPOs$0sfyb1uyPGJfbvhXhxay/.",
            "{BLF-CRYPT}$2y$05$2/AdU8w8n.4AV7UT1m5tTu4N2yWRk02fUx.9Iq0a9gJy9Zsb/Bf5y",
            "{CRYPT}$2y$05$qhRRVGlcp1qeFHVD/44QH.lJqOjg5Ks/.o.b0t8U6TOVcM7yLx2ti",
            "{SSHA}jMZwlVWPGk7F/XGeGau5k3j2pMxFlzoz",
            "{SSHA256}JcrijbP1e2dk5uGVxGMsw/WCQnTekvf1y4ztPf0HBiPTk8K2",
            "{SSHA512}rle1LQPVsNRR7wB27ZOmLdNRnveV8SXpSt3YUKNapxrtCQ8rBowYRlIzaqtzTMyxvJH+Xv0PDOZxvxbaPENmMW4qOtw=",
            "{SHA256.HEX}13809668fb436386706f67dcb052ed584a04ba16a8c02a17d66d34c30fceda21",
            "{SHA512}Gd8Bqrgo+NUINrp1cJcTrtInM1344YZDkYXAbJF6Kn03cat24wfPo7a4nvGmaC1mgd3xGISHDl3hPnk/uVXu6w==",
            "{PLAIN-MD5}a8f6830bce790a8a67fc2e84e12093ba",
            "{SMD5}jKRiMVJez2t+jmkc0RPqh0mIwiw=",
            "{LDAP-MD5}qPaDC855Copn/C6E4SCTug==",
            "{MD5}$1$Laub6pes$XN.2AiHOXVnVslId62Yx60",
            "$6$kh1pGnfrOdeSAMWP$JKK.7ob.s4mJAh5O5qxYa4Nm5M4uDzkifWXqFz2ZP0Ja/3L.wIrpulHufmysfrGf1ECPDRDHKRjB1KlyLEJMT1",
            "$1$oyqPEPOs$0sfyb1uyPGJfbvhXhxay/.",
            "$y$j9T$abcdefgh$kff4zjKKNjmHWBD6KG8N2k8WunPqZGAsrQj0LdJ5QM9",
        ])
    func accepts(text: String) throws {
        let hash = try PasswordHash(text)
        #expect(hash.accepts(password: "pencil") && PasswordHash.isResembled(by: text))
        for wrong in ["Pencil", "pencil\0x", "pencil€", "", text] { #expect(!hash.accepts(password: wrong)) }
        #expect(throws: PasswordHash.Problem.damaged) { try PasswordHash(String(text.dropLast(3))) }
    }

    @Test("Dovecot's SCRAM is a verifier")
    func scram() {
        let text =
            "{SCRAM-SHA-256}4096,VTuBjMqt0f3b2htAS91T1g==,8I/naiq5KEdzPjqaDw6On1GT9eSmrQW9/rm6No3g3nQ=,pmiXdrHDKkiV25mkHrG6eGsUWCQZZry7NSkL/TajIAg="
        #expect(ScramVerifier(imported: text)?.accepts(password: Array("pencil".utf8)) == true)
    }

    @Test(
        "may be of Latin-1 or of UTF-8",
        arguments: ["$1$abcdefgh$At6U9hwlSOBmUAvBG0yAG0", "$1$abcdefgh$L/t8iA0TyNmQOlLKIjqlA0"])
    func encodings(text: String) throws { #expect(try PasswordHash(text).accepts(password: "grün")) }

    @Test(
        "their cost has a cap",
        arguments: [
            ("$2y$12$", "$2y$13$", 53), ("$6$rounds=656000$s$", "$6$rounds=656001$s$", 86),
            ("$y$j9T$s$", "$y$jAT$s$", 43),
        ])
    func cost(highest: String, above: String, length: Int) throws {
        let rest = String(repeating: "a", count: length)
        _ = try PasswordHash(highest + rest)
        #expect(throws: PasswordHash.Problem.tooCostly) { try PasswordHash(above + rest) }
    }

    @Test("a password has at most 128 octets")
    func length() throws {
        #expect(
            try PasswordHash("{PLAIN-MD5}e510683b3f5ffe4093d021808bc6ff70").accepts(
                password: String(repeating: "a", count: 128)))
        #expect(
            try !PasswordHash("{PLAIN-MD5}b325dc1c6f5e7a2b7cf465b9feab7948").accepts(
                password: String(repeating: "a", count: 129)))
    }

    @Test(
        "an unusual password is no hash",
        arguments: [
            "$", "$1$money", "{sha}ring", "{my}very long password", "a8f6830bce790a8a67fc2e84e12093ba",
        ])
    func passwords(text: String) {
        #expect(!PasswordHash.isResembled(by: text) && (try? PasswordHash(text)) == nil)
    }
}
