/// The provider's picture on the web page.
package struct PageLogo: Sendable, Equatable {
    static let octetsLongest = 256 << 10
    private static let types = [
        "svg": "image/svg+xml", "png": "image/png", "jpg": "image/jpeg", "jpeg": "image/jpeg",
        "webp": "image/webp",
    ]

    package let octets: [UInt8]
    package let type: String

    init?(path: String, files: ConfigurationFiles) {
        guard let type = path.split(separator: ".").last.flatMap({ Self.types[$0.lowercased()] }),
            let octets = files.read(path, Self.octetsLongest), !octets.isEmpty
        else { return nil }
        (self.octets, self.type) = (octets, type)
    }
}
