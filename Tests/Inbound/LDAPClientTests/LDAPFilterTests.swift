import LDAPClient
import Testing

@Suite("LDAP filters and URLs")
struct LDAPFilterTests {
    @Test(
        "a value cannot change the filter",
        arguments: [
            ("anna", "anna"), ("*", #"\2a"#), ("a)(b=\\", #"a\29\28b=\5c"#), ("\0 ", #"\00\20"#),
            ("%u", "%u"),
            ("*\u{301}", #"\2a\cc\81"#),
        ])
    func escapes(value: String, escaped: String) {
        #expect(LDAPFilter("uid=%u%%", ["u": value]).text == "(uid=\(escaped)%)")
        #expect(LDAPFilter.not(.equal("uid", value)).text == "(!(uid=\(escaped)))")
    }

    @Test(
        "a template is checked without a server",
        arguments: [
            ("mail=%s", true), ("(&(a=*)(|(b=%u)(c=smtp:%s)))", true), ("(mail=%s", false),
            ("(mail=%x)", false),
            ("(%u=1)", false), ("(a=%s)(b=1)", false), ("mail", false), ("", false),
        ])
    func templates(text: String, isValid: Bool) {
        #expect(LDAPFilter.isValid(text, placeholders: "su") == isValid)
    }

    @Test(
        "a URL names one server and nothing else",
        arguments: [
            ("ldaps://dc.example.org", true), ("ldap://[::1]:389/", true), ("ldapi://%2Frun%2Fldapi", true),
            ("dc.example.org", false), ("ldap://", false), ("ldap://a/dc=b", false),
            ("ldap://a ldap://b", false),
            ("ldap://a:70000", false),
        ])
    func servers(url: String, isValid: Bool) { #expect((LDAPServer(url) != nil) == isValid) }
}
