/// The counts of one tenant or one source address in one period.
///
/// Its size is limited. A sheet that fills up keeps fewer details of further events, but it counts each of them.
package struct Sheet: Sendable, Equatable {
    /// With so many rows, a new one has no address.
    static let rowsWithAddressMost = 128
    /// With so many rows, a new one has only the codes of its reply.
    static let rowsWithReplyMost = 256
    /// With so many rows, a new one has only its pool and a provider's short name.
    static let rowsWithMailingMost = 448
    package static let rowsMost = 512
    /// The details that a sheet gets even while all sheets together have too many.
    package static let rowsAssured = 16
    /// Providers that have only the name of their domain.
    static let domainsMost = 20
    /// Replies with their text.
    static let repliesMost = 30

    private static let version = 1
    private static let lastRow = Row(
        mailing: Row.other, provider: Row.other, pool: Row.other, address: Row.other)

    package private(set) var rows: [Row: Counts] = [:]

    package init() {}

    package var total: Counts { rows.values.reduce(into: Counts()) { $0.add($1) } }

    /// Returns the row that has got the counts.
    ///
    /// - Parameter isShort: The node is short of rows.
    @discardableResult
    package mutating func add(
        _ counts: Counts, to wanted: Row, as kind: SheetKey.Kind, isShort: Bool = false
    )
        -> Row
    {
        let row = rows[wanted] != nil ? wanted : admitted(wanted, kind, isShort: isShort)
        rows[row, default: Counts()].add(counts)
        return row
    }

    private func admitted(_ wanted: Row, _ kind: SheetKey.Kind, isShort: Bool) -> Row {
        let used = isShort && rows.count >= Self.rowsAssured ? Self.rowsWithMailingMost : rows.count
        var row = wanted
        func hide(_ field: WritableKeyPath<Row, String>) {
            if rows[row] == nil, !row[keyPath: field].isEmpty { row[keyPath: field] = Row.other }
        }
        if !Providers.isShortName(row.provider) {
            let domains = Set(rows.keys.map(\.provider)).filter { !Providers.isShortName($0) }
            if domains.count >= Self.domainsMost, !domains.contains(row.provider) { hide(\.provider) }
        }
        if !row.reply.isEmpty {
            let replies = Set(rows.keys.map(\.reply))
            if replies.count > Self.repliesMost, !replies.contains(row.reply) {
                row.reply = Row.codes(of: row.reply)
            }
        }
        if used >= Self.rowsWithAddressMost, kind == .tenant { hide(\.address) }
        if used >= Self.rowsWithReplyMost, rows[row] == nil { row.reply = Row.codes(of: row.reply) }
        if used >= Self.rowsWithMailingMost {
            hide(\.mailing)
            hide(\.reply)
            if !Providers.isShortName(row.provider) { hide(\.provider) }
        }
        return rows[row] != nil || rows.count < Self.rowsMost - 1 ? row : Self.lastRow
    }

    /// Only these rows, for a member that has the others.
    package func part(_ wanted: Set<Row>) -> Sheet {
        var part = Sheet()
        for row in wanted { part.rows[row] = rows[row] }
        return part
    }

    /// Merges two versions of an hour's sheet. Only one run adds to it, so the higher count is the later one.
    package mutating func raise(to other: Sheet) {
        for (row, counts) in other.rows where rows[row] != nil || rows.count < Self.rowsMost {
            rows[row, default: Counts()].raise(to: counts)
        }
    }

    /// The sheet for a sum of rows. The largest rows keep their details.
    package init(summing all: [Row: Counts], as kind: SheetKey.Kind) {
        let ranked = all.map { (rank: -$1.progress, row: $0, counts: $1) }
        for each in ranked.sorted(by: { ($0.rank, $0.row) < ($1.rank, $1.row) }) {
            add(each.counts, to: each.row, as: kind)
        }
    }
}

/// The form on the wire and on disk: version, total, the texts, and the rows with the numbers of their texts.
extension Sheet {
    package var octets: [UInt8] {
        var (head, body, numbers) = (FigureWriter(), FigureWriter(), [String: Int]())
        var texts: [String] = []
        body.put(rows.count)
        for (row, counts) in rows {
            for text in row.texts {
                if numbers[text] == nil {
                    numbers[text] = texts.count
                    texts.append(text)
                }
                body.put(numbers[text] ?? 0)
            }
            counts.write(to: &body)
        }
        head.put(Self.version)
        total.write(to: &head)
        head.put(texts.count)
        for text in texts { head.put(text) }
        return head.octets + body.octets
    }

    package init?(octets: ArraySlice<UInt8>) {
        var (reader, texts) = (FigureReader(rest: octets), [String]())
        guard Self.total(from: &reader) != nil, let textCount = reader.number() else { return nil }
        for _ in 0..<textCount {
            guard let text = reader.text() else { return nil }
            texts.append(text)
        }
        guard let rowCount = reader.number(), rowCount <= Self.rowsMost else { return nil }
        rows.reserveCapacity(rowCount)
        func text() -> String? { reader.number().flatMap { $0 < texts.count ? texts[$0] : nil } }
        for _ in 0..<rowCount {
            guard let mailing = text(), let provider = text(), let pool = text(), let address = text(),
                let reply = text(), let counts = Counts(from: &reader)
            else { return nil }
            rows[Row(mailing: mailing, provider: provider, pool: pool, address: address, reply: reply)] =
                counts
        }
    }

    /// Reads no row.
    package static func total(in octets: [UInt8]) -> Counts? {
        var reader = FigureReader(rest: octets[...])
        return total(from: &reader)
    }

    private static func total(from reader: inout FigureReader) -> Counts? {
        reader.number() == version ? Counts(from: &reader) : nil
    }
}
