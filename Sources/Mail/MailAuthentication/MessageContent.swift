import DNSRecords
import MailValues
package import MessageFormat

/// A message as it was received, with CRLF line ends. The body is read only if a signature needs it.
///
/// A class, because the task of each check would copy it.
package final class MessageContent: Sendable {
    private let header: HeaderEdit
    private let fieldsByName: [String: [ArraySlice<UInt8>]]
    private let laterPieces: Range<Int>
    private let read: @Sendable (Int) throws -> [UInt8]

    /// - Parameters:
    ///   - firstPieces: contain at least the header section.
    ///   - laterPieces: the numbers for which `read` returns the rest of the message.
    package init(
        _ firstPieces: [[UInt8]], laterPieces: Range<Int> = 0..<0, limits: HeaderLimits = HeaderLimits(),
        read: @escaping @Sendable (Int) throws -> [UInt8] = { _ in [] }
    ) {
        header = HeaderEdit(firstPieces, rules: HeaderRules(authenticationServiceIDs: [], limits: limits))
        let section = header.originalSection
        var fields = [String: [ArraySlice<UInt8>]](minimumCapacity: header.scan.fields.count)
        for field in header.isTooLong ? [] : header.scan.fields {
            var range = field.octets
            if let last = range.last, section[last] == 0x0A { range.removeLast() }
            if let last = range.last, section[last] == 0x0D { range.removeLast() }
            fields[section[field.nameOctets].lowerCaseText, default: []].append(section[range])
        }
        fieldsByName = fields
        self.laterPieces = laterPieces
        self.read = read
    }

    /// The fields with this lower-case name, from the top, without their final CRLF.
    func fields(_ name: String) -> [ArraySlice<UInt8>] { fieldsByName[name] ?? [] }

    /// Nil unless there is one From field with exactly one valid domain (RFC 9989 §5.3.1).
    var authorDomain: String? {
        guard !header.isTooLong, let domains = header.fromDomains(), Set(domains).count == 1 else {
            return nil
        }
        return DNSName.normalized(domains[0].name)
    }

    /// The canonical fields that an `h=` tag selects. Each is used once, from the bottom (RFC 6376 §5.4.2).
    func signedFields(_ names: [String], _ form: Canonicalization) -> [UInt8] {
        var unused = fieldsByName
        var octets: [UInt8] = []
        for name in names {
            guard let field = unused[name]?.popLast() else { continue }
            octets += form.field(field)
            octets += [0x0D, 0x0A]
        }
        return octets
    }

    /// The part of the body that is in the first pieces.
    var bodyInMemory: [[UInt8]] { header.body }

    /// Returns no hashes if a piece cannot be read or the task is cancelled.
    func bodyHashes(_ requests: Set<BodyHasher.Request>) async -> [BodyHasher.Request: BodyHasher.Hash] {
        guard !requests.isEmpty else { return [:] }
        var hasher = BodyHasher(requests)
        for piece in bodyInMemory { hasher.update(piece) }
        for number in laterPieces {
            await Task.yield()
            guard !Task.isCancelled, let piece = try? read(number) else { return [:] }
            hasher.update(piece)
        }
        return hasher.finish()
    }
}
