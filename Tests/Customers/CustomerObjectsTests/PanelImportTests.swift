import AdminProtocol
import CustomerObjects
import CustomerSupport
import MailValues
import RoutingPolicy
import Testing

@Suite("The tables of control panels")
struct PanelImportTests {
    private let hash = "$1$oyqPEPOs$0sfyb1uyPGJfbvhXhxay/."
    private let site = CustomerFixture()

    private func read(_ tables: [String]) throws -> (PanelImport, ImportTrial) {
        var defaults = PanelImport.Defaults()
        (defaults.route, defaults.hasTenantPerDomain) = (["imap.example"], true)
        var present = ImportTrial.Existing()
        for kind in ObjectKind.allCases {
            present[kind] = site.directory.records(of: kind).map { $0.body(withSecrets: true) }
        }
        let files = try tables.map { try #require(try PanelImport.File(name: "t", octets: Array($0.utf8))) }
        let panel = PanelImport(files, onto: present, defaults)
        return (panel, ImportTrial(panel.objects, onto: present, now: Timestamp(seconds: 0)))
    }

    /// Imports the tables twice, and returns the first warnings.
    private func load(_ tables: String...) throws -> [String] {
        var rounds: [(warnings: [String], revision: UInt64)] = []
        for _ in 0..<2 {
            let (panel, trial) = try read(tables)
            #expect(panel.errors + trial.refusals == [])
            for (_, change) in ObjectImport(panel.objects.map(\.body)).changes {
                #expect(site.apply(change) == nil)
            }
            rounds.append((panel.warnings, site.directory.revision))
        }
        #expect(rounds[0].revision == rounds[1].revision)
        return rounds[0].warnings
    }

    private func value(_ field: String, of name: String = "a.example") -> String? {
        site.directory.record(.domain, name)?.body().fields[field]?.description
    }

    private var logins: [String] {
        site.directory.records(of: .account).filter { !$0.fields.flag("disabled") }.map(\.name).sorted()
    }

    @Test("PostfixAdmin: inactive rows, aliases of mailboxes and the vacation address are left out")
    func postfixAdmin() throws {
        let warnings = try load(
            """
            address,goto,domain,active
            anna@a.example,"anna@a.example,anna#a.example@autoreply.a.example",a.example,t
            bob@a.example,bob@a.example,a.example,t
            info@a.example,"Anna@A.example,bob@a.example,Sam@far.example",a.example,t
            old@a.example,anna@a.example,a.example,f
            @a.example,info@a.example,a.example,t
            """,
            """
            \u{FEFF}Mailbox;;
            USERNAME;password;local_part;domain;email_other;active;smtp_active\r
            anna@a.example;\(hash);anna;a.example;private@a.example;1;1\r
            bob@a.example;\(hash);bob;a.example;;0;1
            carl@a.example;\(hash);carl;a.example;;1;0
            dora@a.example;a8f6830bce790a8a67fc2e84e12093ba;dora;a.example;;1;1
            eve@off.example;\(hash);eve;off.example;;1;1
            """,
            "domain,transport,backupmx,active\nALL,,0,1\na.example,virtual,0,1\noff.example,,0,0\nfar2.example,smtp:[mx.example]:26,1,1",
            "alias_domain,target_domain,active\nb.example,a.example,1\nc.example,a.example,0")
        #expect(value("recipients") == "anna, carl, dora" && logins == ["anna@a.example"])
        #expect(value("aliases") == "info: anna@a.example,Sam@far.example")
        #expect(value("catchAll") == "info@a.example" && value("route") == "imap.example")
        #expect(
            value("aliasOf", of: "b.example") == "a.example"
                && value("tenant", of: "b.example") == "a.example")
        #expect(value("name", of: "off.example") == nil && value("name", of: "c.example") == nil)
        #expect(value("route", of: "far2.example") == "[mx.example]:26")
        #expect(warnings.count == 6 && !warnings.joined().contains("a8f6"))
    }

    @Test("ISPConfig, from mysql: receiving and sending are separate, and the rows of one source add up")
    func ispConfig() throws {
        let warnings = try load(
            """
            email\tlogin\tpassword\tname\tcc\tpostfix\tdisablesmtp
            anna@a.example\tweb1\t\(hash)\t19" rack\tNULL\ty\tn
            bob@a.example\tbob@a.example\t\(hash)\t\t\tn\tn
            carl@a.example\tcarl@a.example\t\(hash)\t\tsam@far.example\ty\ty
            """,
            """
            source\tdestination\ttype\tactive
            info@a.example\tanna@a.example\r\\nsam@far.example\tforward\ty
            info@a.example\tcarl@a.example\talias\ty
            info@a.example\tgone@far.example\tforward\tn
            @b.example\t@a.example\taliasdomain\ty
            """)
        #expect(value("recipients") == "anna, carl" && logins == ["anna@a.example", "bob@a.example", "web1"])
        #expect(site.directory.record(.account, "web1")?.fields["senders"] == ["anna@a.example"])
        #expect(value("aliases") == "info: anna@a.example,sam@far.example,carl@a.example")
        #expect(value("aliasOf", of: "b.example") == "a.example" && warnings.count == 2)
        #expect(warnings.last?.contains("authentication.send-as-aliases") == true)
    }

    @Test("mailcow: a mailbox that may not log in still receives, and an internal alias is not opened")
    func mailcow() throws {
        let warnings = try load(
            """
            username,password,attributes,kind,authsource,active
            anna@a.example,{PLAIN}secret,"{""a"": 0, ""smtp_access"": ""1""}",,mailcow,1
            bob@a.example,\(hash),"{""a"": 0, ""smtp_access"": ""0""}",,mailcow,1
            carl@a.example,\(hash),{},,mailcow,2
            dora@a.example,\(hash),{},,ldap,1
            room@a.example,,{},location,mailcow,1
            """,
            "address,goto,internal,active\nall@a.example,anna@a.example,1,1\ntrap@a.example,spam@localhost,0,1"
        )
        #expect(value("recipients") == "anna, bob, carl, dora" && logins == ["anna@a.example"])
        #expect(value("aliases") == nil && warnings.count == 4)
    }

    @Test("what a customer has set stays, and no account is enabled")
    func merging() throws {
        site.set(.domain, "acme.example", ["recipients": ["anna", "Bob@acme.example"], "tagAt": "4"])
        site.set(.account, "carl@acme.example", ["tenant": "acme", "password": "stolen", "disabled": true])
        #expect(try load("local_part,domain,active\nbob,acme.example,0\ncarl,acme.example,1").count == 1)
        #expect(
            ["recipients", "tagAt", "tenant"].map { value($0, of: "acme.example") } == [
                "anna, carl", "4", "acme",
            ])
        #expect(logins.isEmpty)
    }

    @Test("quotation marks join only those lines of a tab file that lack cells", arguments: ["\n", "\r\n"])
    func quotationMarks(end: String) throws {
        let lines = [
            "email\tname\tactive", "a@a.example\t\"Bob\t1", "b@a.example\tB\t1", "c@a.example\tCarl\"\t1",
            "d@a.example\t\"two", "lines\"\t1", "e@a.example\tE\t1",
        ]
        #expect(try load(lines.joined(separator: end)).isEmpty)
        #expect(value("recipients") == "a, b, c, d, e")
    }

    private func secret(_ field: String, of user: String) -> String? {
        site.directory.record(.account, user + "@a.example")?.fields.text(field)
    }

    @Test("a later import replaces an imported hash, but no password that was set here")
    func replacedPassword() throws {
        _ = try load("email,password\na@a.example,\(hash)\nb@a.example,\(hash)")
        site.set(.account, "a@a.example", ["tenant": "a.example", "password": "a new long password"])
        let verifier = secret("verifier", of: "a")
        let warnings = try load("email,password\na@a.example,\(hash)\nb@a.example,{CRYPT}\(hash)")
        #expect(secret("verifier", of: "a") == verifier && secret("passwordHash", of: "a") == nil)
        #expect(secret("passwordHash", of: "b") == "{CRYPT}\(hash)")
        #expect(warnings.count == 1 && warnings[0].contains("used here: 1;"))
    }

    @Test(
        "a hash in another encoding is converted",
        arguments: [
            ("{MD5-CRYPT.B64}JDEkb3lxUEVQT3MkMHNmeWIxdXlQR0pmYnZoWGh4YXkvLg==", "MD5-CRYPT"),
            ("{crypt.hex}2431246f79715045504f7324307366796231757950474a6662766858687861792f2e", "MD5-CRYPT"),
            ("{MD5RAW}a8f6830bce790a8a67fc2e84e12093ba", "PLAIN-MD5"),
        ])
    func encodings(text: String, scheme: String) throws {
        #expect(try load("email,password\na@a.example,\(text)").isEmpty)
        #expect(secret("hashScheme", of: "a") == scheme)
    }

    @Test(
        "an LMTP transport is the route, unless it names the panel's own server",
        arguments: [
            ("inet:other.example:24", "other.example:24"), ("[192.0.2.1]", "[192.0.2.1]"),
            ("unix:private/dovecot-lmtp", "imap.example"), ("inet:127.0.0.1:24", "imap.example"),
        ])
    func transports(hop: String, route: String) throws {
        _ = try load("domain,transport\na.example,lmtp:\(hop)")
        #expect(value("route") == route)
        #expect(site.directory.record(.domain, "a.example")?.fields.flag("lmtp") == (route != "imap.example"))
    }

    @Test(
        "an alias domain keeps its active mailboxes, and a domain that leads to itself accepts any recipient")
    func aliasDomains() throws {
        _ = try load(
            "email\nown@a.example\nold@a.example\nanna@b.example",
            "address,goto\n@a.example,@b.example\n@c.example,@c.example")
        _ = try load("email,active\nold@a.example,0")
        #expect(value("aliasOf") == "b.example" && value("aliases") == "own: own@a.example")
        #expect(value("route") == "imap.example" && value("accepts", of: "c.example") == "any")
    }

    @Test(
        "a doubtful row is an error",
        arguments: [
            ("email,active\na@a.example,", "line 2: `active`"),
            ("email\na@a.example\nA@a.example", "also in t, line 2"),
            ("address,goto\na@a.example,b@b.example,c@b.example", "3 cells"),
            ("domain,transport\na.example,slow:[mx.example]", "line 2: `transport`"),
            ("local_part\nanna", "not a full address"),
            ("domain,status\na.example,off", "`status`"),
            ("username,email\na@a.example,b@b.example", "differ"),
            ("domain,tenant\nacme.example,beta", "belongs to acme"),
            ("address,goto\na@a.example,b@a.example\nb@a.example,a@a.example", "circle"),
        ])
    func errors(table: String, cause: String) throws {
        let (panel, trial) = try read([table])
        #expect((panel.errors + trial.refusals).first?.contains(cause) == true)
    }

    @Test(
        "other tables are not mistaken for these",
        arguments: [
            "username,password,superadmin", "username,domain,created,active",
            "email,subject,body,domain,active",
            "address,goto,validity", "anna@a.example,1",
            String(repeating: "caption\n", count: PanelTable.captionRowsMost) + "domain",
        ])
    func others(table: String) throws {
        #expect(try PanelImport.File(name: "t", octets: Array(table.utf8)) == nil)
    }
}
