/// How a search compares what the user typed with the fields of a message.
package enum SearchText {
    /// In lower case, with one space between words. A no-break space looks the same, so it counts as a space.
    package static func normalised(_ text: String) -> String {
        text.lowercased().unicodeScalars.split { $0.properties.isWhitespace }.map { String($0) }
            .joined(separator: " ")
    }
}
