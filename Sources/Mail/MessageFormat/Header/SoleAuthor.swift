import MailValues

/// The one address of a From field whose name breaks the grammar: `Doe, Anna <anna@…>`, `Anna [Sales] <anna@…>`,
/// `anna@… <anna@…>`. nil: there is none, or another address could be seen.
///
/// Mail readers show the name, and some take an address in it for the sender's. So an `@` may stand there only as part of
/// the address that stands between the angle brackets.
func soleAuthor(inFieldValue value: ArraySlice<UInt8>) -> AuthorAddress? {
    func isBlank(_ octet: UInt8) -> Bool { [0x20, 0x09, 0x0D, 0x0A].contains(octet) }
    var text = value.dropLast(value.reversed().prefix(while: isBlank).count)
    if text.last == 0x3B, !text.contains(0x2C) { text = text.dropLast() }
    guard text.last == 0x3E, let open = text.firstIndex(of: 0x3C),
        text[(open + 1)...].firstIndex(of: 0x3E) == text.endIndex - 1,
        let addresses = plainAddresses(inFieldValue: text[open...]), addresses.count == 1,
        let mailbox = addresses[0].mailbox
    else { return nil }
    // Neither a route, nor a comment, nor quotes: the address as it is.
    let address = lowered(Array(mailbox.description.utf8)[...])
    guard lowered(text[(open + 1)..<(text.endIndex - 1)]) == address else { return nil }
    return isHarmless(lowered(text[..<open]), beside: address) ? addresses[0] : nil
}

private func lowered(_ octets: ArraySlice<UInt8>) -> [UInt8] { octets.map(\.loweredASCII) }

/// Whether a name can be shown without showing another address than `address`; both in lower case.
private func isHarmless(_ name: [UInt8], beside address: [UInt8]) -> Bool {
    // Without a comma and an `@`, punctuation can neither make a list nor hide an address: `Anna :)`, `Anna 27"`.
    let isLoneName = !name.contains(0x2C) && !name.contains(0x40)
    var depth = 0
    for octet in name {
        switch octet {
        case 0x22 where isLoneName, 0x29 where isLoneName && depth == 0, 0x3A where isLoneName: break
        case 0x28: depth += 1
        case 0x29: depth -= 1
        // Quotes that have no end, groups, and what a terminal obeys: readers differ too much.
        case 0x22, 0x5C, 0x3A, 0x3B, 0x7F: return false
        case 0..<0x20 where ![0x09, 0x0D, 0x0A].contains(octet): return false
        default: break
        }
        guard depth >= 0 else { return false }
    }
    guard depth == 0 else { return false }
    var rest = name[...]
    while let octet = rest.first {
        let isAtStart = rest.startIndex == 0 || isBoundary(name[rest.startIndex - 1])
        if isAtStart, rest.starts(with: address) {
            let behind = rest.dropFirst(address.count)
            if behind.first.map(isBoundary) ?? true {
                rest = behind
                continue
            }
        }
        // `=?` begins an encoded word, which may hold anything.
        if octet == 0x40 || atSigns.contains(where: rest.starts) { return false }
        rest = rest.dropFirst()
    }
    return true
}

private func isBoundary(_ octet: UInt8) -> Bool {
    switch octet {
    case 0x09, 0x0A, 0x0D, 0x20, 0x27, 0x28, 0x29, 0x2C, 0x5B, 0x5D: true
    default: false
    }
}

/// What is shown as `@`, or may be: full-width, small, and encoded.
private let atSigns: [[UInt8]] = ["\u{FF20}", "\u{FE6B}", "=?"].map { Array($0.utf8) }
