package import MailValues

extension HeaderEdit {
    /// Addresses of one header that get a domain. More of them are no mail that a machine wrote to its own users.
    private static let completedLimit = 1_000

    /// The content with `domain` behind each address that has none, such as `To: root` (RFC 6409 §4.2 leaves that to a
    /// submission server); nil: all have one.
    package func content(completingAddressesWith domain: Domain) -> [[UInt8]]? {
        guard let first = pieces.first else { return nil }
        var places: [Int] = []
        for field in scan.fields {
            // RFC 5321 §6.4: another server has accepted, and perhaps signed, what stands below its Received field.
            if field.name == .received { break }
            let (name, value) = (first[field.nameOctets], first[field.valueOctets])
            guard Self.holdsAuthors(name) || Self.holdsReaders(name) else { continue }
            let bare = (listedAddresses(inFieldValue: value) ?? []).filter {
                $0.domain == nil && !$0.isPhrase
            }
            // `Doe, Anna <anna@example.org>` is one person, and `Doe` a part of her name.
            if bare.isEmpty || soleAuthor(inFieldValue: value) != nil { continue }
            places += bare.map(\.localPartEnd)
            guard places.count <= Self.completedLimit else { return nil }
        }
        guard !places.isEmpty else { return nil }
        let addition = [0x40] + Array(domain.name.utf8)
        var completed: [UInt8] = []
        completed.reserveCapacity(first.count + places.count * addition.count)
        var position = 0
        for place in places {
            completed += first[position..<place]
            completed += addition
            position = place
        }
        completed += first[position...]
        return [completed] + pieces.dropFirst()
    }

    /// The content with other addresses in From, To and similar fields. Names and comments stay. Nil: nothing changes.
    package func content(
        replacingAddresses replacement: (Mailbox, _ isSender: Bool) -> Mailbox?
    ) -> [[UInt8]]? {
        guard let first = pieces.first else { return nil }
        var (changed, position) = ([UInt8](), 0)
        for field in scan.fields {
            let name = first[field.nameOctets]
            let isSender =
                Self.holdsAuthors(name)
                || Self.isOne(name, of: "disposition-notification-to", "return-receipt-to")
            guard isSender || Self.holdsReaders(name) else { continue }
            for address in listedAddresses(inFieldValue: first[field.valueOctets]) ?? [] {
                guard let domain = address.domain,
                    let new = replacement(
                        Mailbox(localPart: address.localPart, domain: Domain(domain)), isSender)
                else { continue }
                changed += first[position..<address.octets.lowerBound]
                changed += new.description.utf8
                position = address.octets.upperBound
            }
        }
        guard position > 0 else { return nil }
        changed += first[position...]
        return [changed] + pieces.dropFirst()
    }

    // Most fields are told apart by their length alone.

    private static func holdsAuthors(_ name: ArraySlice<UInt8>) -> Bool {
        switch name.count {
        case 4: isOne(name, of: "from")
        case 6: isOne(name, of: "sender")
        case 8: isOne(name, of: "reply-to")
        case 11: isOne(name, of: "resent-from")
        case 13: isOne(name, of: "resent-sender")
        default: false
        }
    }

    private static func holdsReaders(_ name: ArraySlice<UInt8>) -> Bool {
        switch name.count {
        case 2: isOne(name, of: "to", "cc")
        case 9: isOne(name, of: "resent-to", "resent-cc")
        default: false
        }
    }

    private static func isOne(_ name: ArraySlice<UInt8>, of names: StaticString...) -> Bool {
        name.withUnsafeBufferPointer { name in names.contains { name.equalsIgnoringCase($0) } }
    }
}
