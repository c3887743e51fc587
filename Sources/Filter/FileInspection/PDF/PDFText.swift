import MailValues

/// Turns the strings that a PDF draws into text, well enough to find phrases in it.
struct PDFText {
    private typealias Table = (codeOctets: Int, texts: [Int: String])

    private static let tablesMost = 16
    private static let tableOctetsLongest = 64 * 1024
    private static let codesMost = 4096

    private let document: PDFDocument
    /// By their name in content streams. If pages use one name for different fonts, the first counts.
    private var fonts: [String: PDFValue] = [:]
    private var tables: [String: Table] = [:]

    init(_ document: PDFDocument) {
        self.document = document
        for resources in document.dictionaries(with: "Font").prefix(Self.tablesMost) {
            fonts.merge(document.resolved(resources["Font"])?.entries ?? [:]) { first, _ in first }
        }
    }

    /// In UTF-8.
    mutating func text(of runs: [PDFDrawing.Run]) -> [UInt8] {
        var text: [UInt8] = []
        for run in runs {
            if run.followsGap { text.append(0x20) }
            let (size, texts) = table(of: run.font)
            for start in stride(from: 0, to: run.octets.count, by: size) {
                guard text.count < FileLimits.textOctetsLongest else { return text }
                let code = Self.code(run.octets.slice(start, size))
                // Without a table, the usual encodings agree with Latin-1 in their letters.
                text += (texts[code] ?? String(Unicode.Scalar(UInt8(clamping: max(code, 0x20))))).utf8
            }
        }
        return text
    }

    private static func code(_ octets: ArraySlice<UInt8>) -> Int {
        Int(bigEndian: octets.prefix(2))
    }

    /// ISO 32000 §9.10.3
    private mutating func table(of name: String) -> Table {
        if let known = tables[name] { return known }
        guard tables.count < Self.tablesMost else { return (1, [:]) }
        let font = document.resolved(fonts[name])
        var table: Table = (font?["Subtype"]?.name == "Type0" ? 2 : 1, [:])
        let content = document.object(font?["ToUnicode"]).flatMap {
            document.content(of: $0, limit: Self.tableOctetsLongest)
        }
        var reader = PDFReader(content ?? [])
        while let value = reader.next() {
            guard let word = value.word, word == "beginbfchar" || word == "beginbfrange" else { continue }
            let size = word == "beginbfchar" ? 2 : 3
            let values = reader.values(until: "end" + word.dropFirst("begin".count))
            for start in stride(from: 0, through: values.count - size, by: size) {
                let (low, high) = (values[start].octets ?? [], values[start + size - 2].octets ?? [])
                Self.add(
                    Self.code(low[...]), through: Self.code(high[...]), values[start + size - 1], to: &table)
            }
        }
        tables[name] = table
        return table
    }

    private static func add(_ low: Int, through high: Int, _ target: PDFValue, to table: inout Table) {
        let targets = target.elements
        for step in stride(from: 0, through: min(high - low, 255), by: 1) where table.texts.count < codesMost
        {
            guard var octets = (step < targets.count ? targets[step] : target).octets?.prefix(8),
                !octets.isEmpty
            else { return }
            if target.octets != nil { octets[octets.endIndex - 1] &+= UInt8(step) }
            table.texts[low + step] = PDFValue.utf16(octets)
        }
    }
}
