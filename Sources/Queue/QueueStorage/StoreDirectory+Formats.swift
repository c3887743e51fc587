import StoreFiles

/// Tells a format that we do not know from damage. A repair of such a file would lose all that it holds.
extension StoreDirectory {
    /// Throws for the first table or blob file that our readers do not support. Damage is left to the other checks.
    func checkFormats(of names: [String]) throws(StoreOpenError) {
        for name in names {
            if let detail = unsupportedFormat(of: name) { throw .unsupported(file: name, detail: detail) }
        }
    }

    /// RocksDB calls a table of a later format corrupt. Throws if it refused an intact table for that reason.
    func checkRefusal(_ error: DatabaseError) throws(StoreOpenError) {
        guard error.detail.contains("unsupported format_version") else { return }
        for name in try files where name.hasSuffix(".sst") {
            guard let table = try? TableFile(FileWindow("\(path)/\(name)")) else { continue }
            if table.footer.format != TableFooter.formatWritten { throw .unsupportedByLibrary(file: name) }
        }
    }

    private func unsupportedFormat(of name: String) -> String? {
        let isTable = name.hasSuffix(".sst")
        guard isTable || name.hasSuffix(".blob"), let window = try? FileWindow("\(path)/\(name)") else {
            return nil
        }
        guard isTable else {
            defer { withExtendedLifetime(window) {} }
            return (try? window.octets(at: 0, count: BlobFile.headerOctets))
                .flatMap { BlobFile.unknownFormat(header: $0) }
                .map { "it has blob format \($0), and this version reads format 1" }
        }
        do throws(TableFile.Fault) { _ = try TableFile(window).properties() } catch {
            if case .unsupported(let detail) = error { return detail }
        }
        return nil
    }
}

extension Manifest {
    /// The tables and blob files that it lists.
    var fileNames: [String] {
        tables.keys.sorted().map(Examination.name(ofTable:))
            + blobs.keys.sorted().map(Examination.name(ofBlob:))
    }
}
