package import FilterValues

/// The definition of a list in a file.
package struct LocalList: Sendable, Equatable {
    package let name: String
    package var mode = CheckMode.on
    package var path = ""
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

    package var findingKind: FindingKind {
        FindingKind(listing.name, weight: listing.weight, summary: "listed in \(path)")
    }
}
