package import MessageAnalysis

/// What a worker process found in one attachment.
package struct FileReport: Sendable, Equatable {
    package var entries: [FileEntry]
    package var contents = FileContents()

    /// Lists of codes, links and texts, and then the entries. Each list and each element follows its length.
    var encoded: [UInt8] {
        var octets: [UInt8] = []
        for (list, longest) in zip([contents.codes, contents.links, contents.texts], Self.octetsLongest) {
            var seen: Set<[UInt8]> = []
            let elements = list.filter { seen.insert($0).inserted }.prefix(FileLimits.linksMost)
            octets += [UInt8](number: elements.count)
            for element in elements.map({ $0.prefix(longest) }) {
                octets += [UInt8](number: element.count) + element
            }
        }
        return octets + FileEntry.encode(entries)
    }

    private static let octetsLongest = [
        ViewLimits.urlOctetsLongest, ViewLimits.urlOctetsLongest, FileLimits.textOctetsLongest,
    ]
}

extension FileReport {
    /// The octets are untrusted: a file may have taken over the process that wrote them.
    init?(decoding octets: [UInt8]) {
        var (lists, index) = ([[[UInt8]]](), 0)
        for longest in Self.octetsLongest {
            let count = octets.number(at: index)
            guard count <= FileLimits.linksMost else { return nil }
            index += 4
            var list: [[UInt8]] = []
            for _ in 0..<count {
                let length = octets.number(at: index)
                guard length <= longest else { return nil }
                list.append(Array(octets.slice(index + 4, length)))
                index += 4 + length
            }
            lists.append(list)
        }
        guard let entries = FileEntry.decode(Array(octets.dropFirst(index))) else { return nil }
        self.init(entries: entries)
        (contents.codes, contents.links, contents.texts) = (lists[0], lists[1], lists[2])
    }
}
