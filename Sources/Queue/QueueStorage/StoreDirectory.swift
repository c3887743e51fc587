import Glibc
import SmallFiles
import StoreFiles

/// The store's directory. It is checked before RocksDB opens it, because RocksDB silently recreates missing
/// files.
struct StoreDirectory: Sendable {
    let path: String

    init(_ path: String, create: Bool) throws(StoreOpenError) {
        self.path = path
        var status = stat()
        guard stat(path, &status) != 0 else { return }
        guard create else { throw .missing(directory: path) }
        guard mkdir(path, 0o700) == 0 || errno == EEXIST else {
            throw .last(path, in: path)
        }
    }

    /// Names of the files in it, in order.
    var files: [String] {
        get throws(StoreOpenError) {
            let names: [String]
            do { names = try Folder(path).names() } catch {
                guard case .system(let code) = error else { throw .failed(detail: "\(path): \(error)") }
                throw StoreOpenError(reading: path, FileContent.Failure(code: code))
            }
            // By length first: a number may grow beyond its usual six digits.
            return names.sorted { $0.utf8.count != $1.utf8.count ? $0.utf8.count < $1.utf8.count : $0 < $1 }
        }
    }

    /// `000012.sst` and `MANIFEST-000012` are 12.
    static func number(of file: String) -> UInt64? {
        let start = file.hasPrefix("MANIFEST-") ? file.dropFirst(9) : file.prefix { $0 != "." }
        return UInt64(start)
    }

    /// Octets; nil: it is not there.
    func size(of file: String) -> Int? {
        var status = stat()
        return stat("\(path)/\(file)", &status) == 0 ? Int(status.st_size) : nil
    }

    var marker: StoreMarker? {
        guard size(of: StoreMarker.fileName) != nil else { return nil }
        guard let octets = try? FileContent("\(path)/\(StoreMarker.fileName)") else { return .restore }
        return octets.withOctets { StoreMarker(parsing: String(decoding: $0, as: UTF8.self)) }
    }

    func removeMarker() { unlink("\(path)/\(StoreMarker.fileName)") }

    // MARK: Before it is opened

    /// Throws what RocksDB would pass over in silence, or meet only when it is read: a CURRENT that is gone
    /// or points nowhere, a manifest that lost its end, logs with holes, files that are gone or have other
    /// ends than were written.
    ///
    /// - Returns: what the store consists of; nil: there is none yet.
    @discardableResult
    func inspect(mayCreate: Bool) throws(StoreOpenError) -> Manifest? {
        let files = try files
        if mayCreate, isUnused(files) { return nil }
        guard files.contains("CURRENT") else {
            if let orphan = orphan(among: files) {
                throw .damaged(file: "CURRENT", detail: "it is missing, but \(orphan) exists")
            }
            if !mayCreate { throw .missing(directory: path) }
            return nil
        }
        let manifest = try manifest(named: try currentManifest())
        try checkFormats(of: manifest.fileNames)
        if let finding = endDamages(of: manifest).first { throw StoreOpenError(finding) }
        try inspectLogs(of: manifest, among: files)
        return manifest
    }

    /// Throws if this process cannot open a file that may be intact.
    func checkAccess(to names: [String]) throws(StoreOpenError) {
        for name in names { _ = try window(of: name) }
    }

    /// Nil if the file is missing, or the disk fails.
    func window(of name: String) throws(StoreOpenError) -> FileWindow? {
        do { return try FileWindow("\(path)/\(name)") } catch {
            guard error.remedy == nil else { throw StoreOpenError(reading: name, error) }
            return nil
        }
    }

    /// Whether the first start ended before the store had any data. RocksDB then completes it.
    private func isUnused(_ files: [String]) -> Bool {
        !files.contains { name in
            name == Witness.fileName || name.hasSuffix(".sst") || name.hasSuffix(".blob")
                || name.hasSuffix(".log") && size(of: name) != 0
                || name.hasPrefix("MANIFEST-") && (try? manifest(named: name)) != nil
        }
    }

    /// What shows that there was a store before.
    private func orphan(among files: [String]) -> String? {
        let file = files.first {
            $0.hasSuffix(".sst") || $0.hasSuffix(".blob") || $0.hasPrefix("MANIFEST-")
        }
        return file ?? (Witness.notes(in: path).log == nil ? nil : Witness.fileName)
    }

    /// The name of the manifest that CURRENT names.
    func currentManifest() throws(StoreOpenError) -> String {
        let text: String
        do {
            text = try FileContent("\(path)/CURRENT").withOctets { String(decoding: $0, as: UTF8.self) }
        } catch {
            throw StoreOpenError(StoreFinding(file: "CURRENT", error: error))
        }
        let name = String(text.dropLast())
        guard text.last == "\n", name.hasPrefix("MANIFEST-"), let number = Self.number(of: name) else {
            throw .damaged(file: "CURRENT", detail: "it names no manifest")
        }
        let witnessed = Witness.notes(in: path).manifest
        guard size(of: name) != nil, witnessed.map({ number >= $0.number }) ?? true else {
            // The other manifests show whether CURRENT is wrong or its manifest is missing.
            let others = try files.filter { $0.hasPrefix("MANIFEST-") }
            guard others.isEmpty else {
                throw .damaged(file: "CURRENT", detail: "it names \(name), but \(others.last!) exists")
            }
            throw .damaged(file: name, detail: "it is missing")
        }
        return name
    }

    /// Reads a manifest of which every octet is as it was written.
    func manifest(named name: String) throws(StoreOpenError) -> Manifest {
        do {
            let content = try FileContent("\(path)/\(name)")
            var inspection = LogInspection(.manifest)
            if let finding = content.withOctets({ inspection.next(name, $0) }) {
                throw StoreOpenError(finding)
            }
            let witnessed = Witness.notes(in: path).manifest
            let octets = content.withOctets { $0.count }
            if let witnessed, witnessed.number == Self.number(of: name), octets < witnessed.octets {
                throw StoreOpenError.damaged(
                    file: name, detail: "it is \(octets) octets long, and was \(witnessed.octets)")
            }
            guard let manifest = content.withOctets({ Manifest($0) }) else {
                if content.withOctets(Manifest.hasUnknownEdit) {
                    throw StoreOpenError.unsupported(file: name, detail: "it has a record of an unknown kind")
                }
                throw StoreOpenError.damaged(
                    file: name, detail: "the list of the store's files cannot be read from it")
            }
            return manifest
        } catch let error as StoreOpenError {
            throw error
        } catch let error as FileContent.Failure where error.isMissing {
            throw .damaged(file: name, detail: "it is missing")
        } catch {
            throw StoreOpenError(reading: name, error)
        }
    }

    private func inspectLogs(of manifest: Manifest, among files: [String]) throws(StoreOpenError) {
        if let finding = witnessedLogDamage(firstLog: manifest.firstLog) { throw StoreOpenError(finding) }
        var inspection = LogInspection(.writeAhead)
        try inspect(logs(of: manifest, among: files), by: &inspection)
    }

    func logs(of manifest: Manifest, among files: [String]) -> [String] {
        files.filter { $0.hasSuffix(".log") && Self.number(of: $0).map { $0 >= manifest.firstLog } ?? false }
    }

    /// What the log lacks that was written last, of what was synced.
    func witnessedLogDamage(firstLog: UInt64) -> StoreFinding? {
        guard let note = Witness.notes(in: path).log, note.number >= firstLog else { return nil }
        return lengthDamage(of: Examination.name(ofLog: note.number), octets: note.octets, orMore: true)
    }

    /// Octets that were synced and are not there any more.
    func missingLogOctets(firstLog: UInt64) -> Int {
        guard let note = Witness.notes(in: path).log, note.number >= firstLog else { return 0 }
        return max(0, note.octets - (size(of: Examination.name(ofLog: note.number)) ?? 0))
    }

    /// Throws the name of the damaged log, where RocksDB only said that there is one.
    func nameDamage() throws(StoreOpenError) {
        var inspection = LogInspection(.writeAhead, checksAll: true)
        try inspect(files.filter { $0.hasSuffix(".log") }, by: &inspection)
    }

    func inspect(_ names: [String], by inspection: inout LogInspection) throws(StoreOpenError) {
        for name in names {
            let content: FileContent
            do throws(FileContent.Failure) { content = try FileContent("\(path)/\(name)") } catch {
                throw .failed(detail: "\(name): \(error)")
            }
            if let finding = content.withOctets({ inspection.next(name, $0) }) {
                throw StoreOpenError(finding)
            }
        }
    }
}

extension StoreOpenError {
    init(_ finding: StoreFinding) {
        self =
            finding.isDamage
            ? .damaged(file: finding.file, detail: finding.detail) : .inaccessible(detail: "\(finding)")
    }

    /// For an error that shows no damage.
    init(reading file: String, _ error: any Error) {
        let finding = StoreFinding(file: file, error: error)
        self = finding.isDamage ? .failed(detail: "\(finding)") : .inaccessible(detail: "\(finding)")
    }

    init(_ error: DatabaseError, directory: String) {
        switch error {
        case .damaged(let detail):
            self = .damaged(file: error.fileName ?? "the database", detail: detail)
        case .other(let detail) where detail.contains("While lock file"):
            self = .locked(directory: directory)
        case .other(let detail) where detail.contains("No such file"):
            self = .damaged(file: error.fileName ?? "the database", detail: detail)
        case .noSpace(let detail):
            self = .noSpace(directory: directory, detail: detail)
        case .busy(let detail), .other(let detail):
            self = .failed(detail: detail)
        }
    }
}

extension DatabaseError {
    var finding: StoreFinding { StoreFinding(file: fileName ?? "the store", detail: detail) }

    /// The first word of RocksDB's text that ends like one of its files; a manifest last, as it is named
    /// along with others.
    var fileName: String? {
        let words = detail.split(whereSeparator: { " :,;()\"".contains($0) }).map {
            $0.split(separator: "/").last ?? $0
        }
        let file = words.first { word in [".sst", ".log", ".blob"].contains { word.hasSuffix($0) } }
        return (file ?? words.first { $0.hasPrefix("MANIFEST-") }).map(String.init)
    }
}
