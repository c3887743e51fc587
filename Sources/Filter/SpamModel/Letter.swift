/// What a character outside ASCII counts as. Spelling tricks must not turn a known word into an unknown one.
enum Letter {
    /// An accented, full-width, circled or mathematical form of this ASCII character.
    case ascii(UInt8)
    /// A letter of another alphabet. Cyrillic and Greek are in lower case.
    case foreign(Unicode.Scalar)
    /// A character of Chinese, Japanese, Korean, Thai or Lao, which are read in pairs.
    case unspaced
    case invisible
    case separator

    init(_ scalar: Unicode.Scalar) {
        let code = Int(scalar.value)
        func latin(_ index: Int) -> Letter { .ascii(UInt8(0x61 + index % 26)) }
        func lowered(by distance: Int) -> Letter { .foreign(Unicode.Scalar(code + distance) ?? scalar) }
        self =
            switch code {
            case 0xA3, 0xA5, 0x20AC: .ascii(UInt8(ascii: "$"))
            case 0xAD, 0x300...0x36F, 0x61C, 0x180E, 0x200B...0x200F, 0x202A...0x202E, 0x2060...0x206F,
                0x3164,
                0xFE00...0xFE0F, 0xFEFF, 0xE0000...0xE01EF:
                .invisible
            case 0xC0..<0x220: .ascii(Self.accented[code - 0xC0])
            case 0x391...0x3A9, 0x410...0x42F: lowered(by: 0x20)
            case 0x400...0x40F: lowered(by: 0x50)
            case 0x3AC...0x3CE, 0x430...0x45F: .foreign(scalar)
            case 0xE00...0xEFF, 0x3040...0x30FF, 0x3400...0x9FFF, 0xAC00...0xD7A3: .unspaced
            case 0x1E00..<0x1F00: .ascii(Self.accentedFurther[code - 0x1E00])
            case 0x249C...0x24E9: latin(code - 0x249C)
            case 0xFF01...0xFF5E: .ascii(UInt8(code - 0xFEE0))
            case 0x1D400...0x1D6A3: latin(code - 0x1D400)
            case 0x1D7CE...0x1D7FF: .ascii(UInt8(ascii: "0"))
            case 0x1F110...0x1F189: latin((code - 0x1F110) % 32)
            case ..<0xC0, 0x2000...0x303F: .separator
            default: scalar.properties.isAlphabetic ? .foreign(scalar) : .separator
            }
    }

    /// Cyrillic and Greek letters, and the Latin letters that they look like.
    static let lookalikes = Dictionary(
        uniqueKeysWithValues: zip(
            "асеорхуіјѕԁһӏкмтвнгαοερτυνικ".unicodeScalars, "aceopxyijsdhlkmtbhraoeptuvik".unicodeScalars))

    /// The base letter of each character from U+00C0, or a dot if it has none.
    private static let accented = Array(
        """
        aaaaaaaceeeeiiiidnooooo.ouuuuytsaaaaaaaceeeeiiiidnooooo.ouuuuytyaaaaaaccccccccddddeeeeeeeeeegggg\
        gggghhhhiiiiiiiiiiiijjkkkllllllllllnnnnnn.nnoooooooorrrrrrssssssssttttttuuuuuuuuuuuuwwyyyzzzzzzs\
        ................................oo.............uu...................dddlllnnnaaiioouuuuuuuuuu.aa\
        aaaa..ggkkoooo..jdddgg..nnaaaaooaaaaeeeeiiiioooorrrruuuusstt..hh
        """.utf8)

    /// The same from U+1E00.
    private static let accentedFurther = Array(
        """
        aabbbbbbccddddddddddeeeeeeeeeeffgghhhhhhhhhhiiiikkkkkkllllllllmmmmmmnnnnnnnnoooooooopppprrrrrrrr\
        ssssssssssttttttttuuuuuuuuuuvvvvwwwwwwwwwwxxxxyyzzzzzzhtwyas..s.aaaaaaaaaaaaaaaaaaaaaaaaeeeeeeee\
        eeeeeeeeiiiioooooooooooooooooooooooouuuuuuuuuuuuuuyyyyyyyy......
        """.utf8)
}
