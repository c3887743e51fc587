import FilterValues
import MessageAnalysis
import MessageFormat

/// What an HTML or SVG file does when a browser opens it.
///
/// Reports have scripts too, and some save their table as a file. They differ from an attack in that they decode no
/// hidden content, or bring a whole library of functions.
struct PageTraits {
    private static let libraryFunctionsLeast = 150
    /// A page with more visible text is meant to be read.
    private static let visibleOctetsFew = 400
    private static let formOctetsMost = 1500
    /// Services for encrypted mail attach a page that sends the message and a password to them.
    private static let envelopeDomains: Set<String?> = [
        "cisco.com", "iphmx.com", "pphosted.com", "office365.com", "seppmail.cloud", "voltage.com",
        "zixcorp.com",
    ]

    private let text: TextPart
    private let facts: HTMLFacts
    /// In lower case.
    private let source: [UInt8]
    private let formHosts: [HostName]

    /// - Parameter index: into the view's texts.
    static func traits(ofText index: Int, in view: MessageView) -> Set<FileEntry.Trait> {
        let text = view.texts[index]
        guard let facts = text.html else { return [] }
        let forms = view.links.filter { $0.textIndex == index && $0.source == .form }
        return PageTraits(
            text: text, facts: facts, source: text.source.map(\.loweredASCII),
            formHosts: forms.compactMap(\.host)
        ).traits
    }

    /// Of a long page, the start and the end count: what it hides is in the middle.
    static func traits(ofFile content: [UInt8]) -> Set<FileEntry.Trait> {
        let half = ViewLimits.htmlOctetsLongest / 2 - 16
        let page = content.count <= 2 * half ? content : Array(content.prefix(half) + content.suffix(half))
        let view = MessageView(MessageOctets(Array("Content-Type: text/html\r\n\r\n".utf8) + page))
        return view.texts.isEmpty ? [] : traits(ofText: 0, in: view)
    }

    private var traits: Set<FileEntry.Trait> {
        let hasOwnScript = facts.scriptCount > 0 && !hasLibrary
        let isEnvelope =
            !formHosts.isEmpty && formHosts.allSatisfy { Self.envelopeDomains.contains($0.registrableDomain) }
        var traits: Set<FileEntry.Trait> = [.page]
        if facts.scriptCount + facts.passwordFieldCount > 0 || facts.hasMetaRefresh {
            traits.insert(.activePage)
        }
        guard !isEnvelope else { return traits }
        if asksForPassword || hasOwnScript && writesPasswordField { traits.insert(.asksForPassword) }
        if carriesFile || hasOwnScript && (buildsFile || buildsPage) { traits.insert(.buildsFile) }
        if text.visible.count < Self.visibleOctetsFew,
            facts.hasMetaRefresh && hasWebURL || hasOwnScript && redirects
        {
            traits.insert(.redirects)
        }
        return traits
    }

    private var hasLibrary: Bool {
        var (index, count) = (0, 0)
        while count < Self.libraryFunctionsLeast, let found = source.find("function", from: index) {
            (index, count) = (found + 1, count + 1)
        }
        return count == Self.libraryFunctionsLeast
    }

    /// A form can also show an ordinary field and label it as the password.
    private var asksForPassword: Bool {
        guard facts.passwordFieldCount == 0 else { return true }
        guard text.visible.count < Self.formOctetsMost, !formHosts.isEmpty, has("<input") else {
            return false
        }
        return has("password", "passwort", "kennwort", "mot de passe", "contraseña")
    }

    private var writesPasswordField: Bool {
        has(
            " type=\"password", " type='password", " type=\\\"password", " type=password", ".type='password",
            ".type=\"password", ".type = 'password", ".type = \"password", "'type','password",
            "'type', 'password",
            "\"type\",\"password", "\"type\", \"password") || has("prompt(") && has("password", "passwort")
    }

    private var carriesFile: Bool {
        has("download")
            && has(
                "data:application/zip", "data:application/x-zip", "data:application/x-msd",
                "data:application/x-iso")
            || facts.frameCount > 0 && has("data:text/html;base64")
    }

    private var decodes: Bool {
        has(
            "atob(", "atob (", "\"atob\"", "'atob'", "fromcharcode", "unescape(", "uint8array", "cryptojs",
            "\\x68\\x74")
    }

    private var buildsFile: Bool {
        guard
            has(
                "createobjecturl", "mssave", "showsavefilepicker", "new blob", ".download", "'download'",
                "\"download\"")
        else { return false }
        return decodes
            || has("octet-stream", "octet/stream", "application/zip", "application/x-", ";base64,")
                && has("click(", "mssave", "dispatchevent")
    }

    private var buildsPage: Bool {
        (decodes || has("decodeuricomponent(") && has("%3c"))
            && has(
                "document.write", "eval(", "new function(", "innerhtml", "srcdoc", "createelement('script",
                "createelement(\"script")
    }

    private var redirects: Bool {
        has(
            "location=", "location =", "location.href=", "location.href =", "location.replace",
            "location.assign",
            "['location']", "[\"location\"]", "window.open(")
    }

    private var hasWebURL: Bool { has("=http", "= http", "='http", "=//", "=data:") }

    private func has(_ words: StaticString...) -> Bool { words.contains { source.find($0) != nil } }
}
