/// A URL in a text, read as a browser reads it.
package struct Link: Sendable, Equatable {
    package enum Source: String, Sendable, CaseIterable {
        /// Written out in visible text, with a scheme or with "www.".
        case text
        /// The `href` of `a` or `area`.
        case anchor
        case image, form, refresh
        /// A frame, script, style sheet or object.
        case resource
    }

    package var source: Source
    /// The whole URL in UTF-8, with HTML entities decoded.
    package var url: [UInt8]
    /// In lower case: `http`, `https`, `ftp`, `mailto`, `data`, `javascript` and others. Relative and `cid:` URLs are
    /// not listed.
    package var scheme: String
    /// Nil for schemes without a host. For `mailto` it is the domain.
    package var host: HostName?
    /// What stands before "@". For `mailto` it is the local part.
    package var user: String?
    package var port: Int?
    /// Everything after host and port, with query and fragment.
    package var path: ArraySlice<UInt8> = []
    /// The host is written with percent escapes, invisible or full-width characters, or as an unusual number.
    package var isHostDisguised = false
    /// The visible text of an anchor in UTF-8.
    package var shownText: [UInt8] = []
    /// The first host name in `shownText`, unless it belongs to a mail address.
    package var shownHost: HostName?
    /// An index into `MessageView.texts`.
    package var textIndex = 0

    /// The scheme is `http`, `https` or `ftp`.
    package var isWeb: Bool { scheme == "https" || scheme == "http" || scheme == "ftp" }
}
