extension String {
    /// The text as one value in a URL or a form. Only letters, digits and `-._~` stay as they are.
    package var percentEncoded: String {
        utf8.map { octet in
            switch octet {
            case 0x30...0x39, 0x41...0x5A, 0x61...0x7A, 0x2D, 0x2E, 0x5F, 0x7E: String(Unicode.Scalar(octet))
            default: "%" + [octet].hexDigits.uppercased()
            }
        }.joined()
    }
}
