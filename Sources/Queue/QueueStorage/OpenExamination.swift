import MailValues
import StoreFiles

/// One verification of all tables and blob files while the store is in use.
///
/// Findings go to `StoreHealth`. Files that were deleted meanwhile, and damaged records that no message
/// needs, are ignored.
struct OpenExamination {
    let directory: StoreDirectory
    let database: OpenDatabase
    let health: StoreHealth
    /// Hears how many octets were read; false ends the examination.
    let goOn: (Int) -> Bool

    /// Times that a manifest is read anew because it was replaced under our eyes.
    private static let manifestTries = 5

    /// Throws if it cannot go on for another reason than damage.
    func run() throws(StoreOpenError) {
        guard let manifest = try manifest() else { return }
        let examination = Examination(directory: directory, goOn: goOn)
        for number in manifest.tables.keys.sorted() {
            guard goOn(0) else { return }
            try report(examination.table(number)) { $0.tables[number] != nil }
        }
        for (number, blob) in manifest.blobs.sorted(by: { $0.key < $1.key }) {
            guard goOn(0) else { return }
            let finding = examination.blob(number, blob) { record in
                if isNeeded(record.key) { return health.found(record.finding) }
                guard !record.isHeadIntact else { return }
                // Whose it was, its key does not tell for certain.
                health.found(StoreFinding(file: record.finding.file, detail: record.finding.detail))
            }
            try report(finding) { $0.blobs[number] != nil }
        }
    }

    private func report(
        _ finding: StoreFinding?, ifListed isListed: (Manifest) -> Bool
    ) throws(StoreOpenError) {
        guard let finding else { return }
        guard finding.isDamage else { throw StoreOpenError(finding) }
        if let manifest = try manifest(), isListed(manifest) { health.found(finding) }
    }

    private func manifest() throws(StoreOpenError) -> Manifest? {
        var last: StoreOpenError?
        for _ in 0..<Self.manifestTries {
            do throws(StoreOpenError) {
                return try directory.manifest(named: try directory.currentManifest())
            } catch {
                last = error
            }
        }
        if case .damaged(let file, let detail) = last {
            health.found(StoreFinding(file: file, detail: detail))
        } else if let last {
            throw last
        }
        return nil
    }

    /// Whether what stands under the key is the damaged record: what the library can read lies elsewhere.
    private func isNeeded(_ key: [UInt8]) -> Bool {
        do throws(DatabaseError) {
            _ = try database.read { (database) throws(DatabaseError) in
                try database.get(.content, key) { $0.count }
            }
            return false
        } catch {
            return error.isDamage
        }
    }
}
