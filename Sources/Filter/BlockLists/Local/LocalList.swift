import Cryptography
package import FilterValues

/// The definition of a list in a file.
package struct LocalList: Sendable, Equatable {
    package let name: String
    package var mode = CheckMode.on
    package var path = ""
    /// Where one member downloads the file. It may contain a key, so only its host is ever shown.
    package var url: String?
    /// The time between downloads.
    package var interval = Duration.seconds(24 * 3600)
    package var listing = Listing()
    /// Whether the newest file of any member applies.
    package var isShared = true
    /// The content when the configuration was read; nil if this node does not have the file.
    package var file: ListFile?

    package init(name: String) {
        self.name = name
        listing.name = "list.\(name)"
        listing.weight = 5
    }

    /// The path, or the start of the URL.
    package var source: String {
        url.map { "https://" + $0.dropFirst("https://".count).prefix { $0 != "/" } } ?? path
    }

    /// Identifies the list among the members. A download from another URL is another list.
    package var key: String {
        url.map { "\(name.prefix(40))-\(SHA256.digest(of: Array($0.utf8)).hexadecimal.prefix(16))" } ?? name
    }

    package var findingKind: FindingKind {
        FindingKind(listing.name, weight: listing.weight, summary: "listed in \(source)")
    }
}
