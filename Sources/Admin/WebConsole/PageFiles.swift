import HTTPServing
import Hummingbird
import SmallFiles

/// The files of the page, read once. A request can only name one of them, never a path.
struct PageFiles: Sendable {
    private static let octetsLongest = 1 << 20
    private static let types = [
        "html": "text/html; charset=utf-8", "js": "text/javascript; charset=utf-8",
        "css": "text/css; charset=utf-8", "svg": "image/svg+xml",
    ]
    /// What the login page and the recipients' page need.
    private static let open: Set = [
        "login.html", "login.js", "digest.html", "digest.js", "phrases.js", "dom.js", "style.css", "icon.svg",
        "brand.js", "names.js", "punycode.js",
    ]
    /// From Debian's node-qrcode-generator and libjs-punycode. The page works without them.
    private static let libraries = [
        "qrcode.js": "/usr/share/javascript/qrcode-generator/qrcode.js",
        "punycode.js": "/usr/share/javascript/punycode/punycode.js",
    ]

    private var files: [String: Response] = [:]

    init(folder: String) {
        var paths = Self.libraries
        for name in (try? Folder(folder).names()) ?? [] { paths[name] = "\(folder)/\(name)" }
        for (name, path) in paths {
            guard let type = name.split(separator: ".").last.flatMap({ Self.types[String($0)] }),
                let octets = try? SmallFile(path).read(limitOctets: Self.octetsLongest)
            else { continue }
            files[name] = .octets(name == "punycode.js" ? Self.asScript(octets) : octets, type: type)
        }
    }

    /// Debian 13 has punycode.js only as a CommonJS module.
    private static func asScript(_ module: [UInt8]) -> [UInt8] {
        Array("(function (module) {\n".utf8) + module
            + Array("\n;globalThis.punycode ??= module.exports; }).call(globalThis, {});\n".utf8)
    }

    func file(at path: String, isLoggedIn: Bool) -> Response? {
        let name =
            path == "/"
            ? (isLoggedIn ? "index.html" : "login.html")
            : path == "/digest" ? "digest.html" : String(path.dropFirst())
        return isLoggedIn || Self.open.contains(name) ? files[name] : nil
    }
}
