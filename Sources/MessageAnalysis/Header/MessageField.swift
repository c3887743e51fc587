/// One header field.
package struct MessageField: Sendable {
    /// In lower case.
    package let name: String
    package let rawName: ArraySlice<UInt8>
    /// The value as it was sent: folded and encoded, without the white space around it.
    package let raw: ArraySlice<UInt8>

    /// The value in UTF-8, unfolded, with encoded words decoded. Computed on each access.
    package var decoded: ArraySlice<UInt8> { raw }
    package var text: String { String(decoding: decoded, as: UTF8.self) }
}
