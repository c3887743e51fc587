package import FilterValues
package import MessageAnalysis

/// Turns what is known about the attachments of one message into findings. Each is reported once.
package struct FileChecks: Sendable {
    private static let shownScalarsLongest = 80
    private static let skippedMost = 8

    package private(set) var result: CheckResult
    private let settings: FileSettings

    package init(_ settings: FileSettings, continuing result: CheckResult = CheckResult()) {
        (self.settings, self.result) = (settings, result)
    }

    /// The indices of the parts that a worker process must open. Pictures, text and signatures need none.
    package static func partsToOpen(in view: MessageView) -> [Int] {
        view.parts.indices.filter { index in
            let part = view.parts[index]
            guard part.isFile, part.sizeOctets > 0 else { return false }
            if part.fileNames.contains(where: FileTypes.isContainer) { return true }
            return part.format?.isContainer
                ?? (part.fileExtension == "pdf" || part.isBinary && part.fileExtension != "p7s")
        }
    }

    /// The checks that need only names and first octets.
    package mutating func examine(_ view: MessageView) {
        for part in view.parts where part.isFile || part.role == .message {
            // A forwarded message is named after its subject, which may end in "Node.js".
            if part.fields.contains(where: { $0.name == "from" }) { continue }
            for name in part.fileNames.isEmpty ? [""] : part.fileNames {
                let entry = FileEntry(name: name, type: part.format?.rawValue ?? "")
                examineName(
                    of: entry, place: Self.shown(name),
                    isText: part.type.hasPrefix("text/") && !part.isBinary)
            }
        }
        for text in view.texts where view.parts[text.partIndex].isFile {
            guard let html = text.html else { continue }
            let part = view.parts[text.partIndex]
            let place = Self.shown(part.fileName ?? "")
            if html.scriptCount + html.passwordFieldCount > 0 || html.hasMetaRefresh {
                report(.activePage, "\(place) is a page with a script, a password field or a redirect")
            } else if text.isAttached, part.parent.map({ view.parts[$0].type }) != "multipart/related",
                part.fileName?.hasPrefix("ATT0") == false
            {
                // Logos are related parts, and Exchange turns the rest of a body into ATT00001.htm.
                report(.page, "\(place) opens in a browser")
            }
        }
        if view.defects.contains(.partsNotExamined) {
            report(.exceedsLimits, "the MIME structure exceeds a limit")
            skip("some MIME parts were not examined", settings.onIncomplete)
        }
    }

    /// The checks on what a worker process found in one attachment.
    package mutating func examine(_ outcome: FileInspector.Outcome, name: String) {
        switch outcome {
        case .failure(let failure):
            skip(
                "\(Self.shown(name)) was not opened: \(failure)",
                failure == .tooLarge ? settings.onIncomplete : settings.onFailure)
        case .success(let entries):
            var outer: [FileEntry] = []
            for entry in entries {
                outer.removeLast(max(0, outer.count - entry.depth))
                examine(entry, inside: outer, isAlone: entries.count == entry.depth + 1)
                outer.append(entry)
            }
        }
    }

    private mutating func examine(_ entry: FileEntry, inside outer: [FileEntry], isAlone: Bool) {
        var place: String {
            (outer + [entry]).reversed().map { Self.shown($0.name) }.joined(separator: " in ")
        }
        let traits = entry.traits
        examineName(of: entry, place: place, isText: false)
        if outer.last?.traits.contains(.archive) == true {
            if traits.contains(.archive) { report(.nestedArchive, "\(place) is an archive") }
            if isAlone, FileName(entry.name).isOfPage { report(.page, "\(place) opens in a browser") }
        }
        if traits.contains(.macros) { report(.macros, "\(place) has macros") }
        if traits.contains(.automaticMacros) {
            report(.automaticMacros, "\(place) has macros that run by themselves")
        }
        if traits.contains(.script) { report(.pdfScript, "\(place) contains JavaScript") }
        if traits.contains(.launch) {
            report(.pdfLaunch, "\(place) starts a program or disguises its JavaScript")
        }
        if traits.contains(.encrypted) {
            reportIncomplete(
                traits.contains(.document) ? .encryptedDocument : .encryptedArchive,
                "\(place) needs a password")
        } else if traits.contains(.damaged) {
            reportIncomplete(.damaged, "\(place) is damaged or of an unsupported kind")
        }
        if traits.contains(.exceedsLimits) {
            reportIncomplete(.exceedsLimits, "\(place) has too many files or levels, or unpacks to too much")
        }
    }

    /// - Parameter isText: the content is text, so the extension `com` is more likely the end of a domain.
    private mutating func examineName(of entry: FileEntry, place: @autoclosure () -> String, isText: Bool) {
        let name = FileName(entry.name)
        let ending = name.fileExtension ?? ""
        let isProgram = settings.isProgram(ending) && !(ending == "com" && (isText || !entry.type.isEmpty))
        let finding: FileFinding = entry.depth == 0 ? .program : .programInArchive
        if isProgram {
            report(finding, "\(place()) has the blocked extension .\(ending)")
        } else if settings.isProgram(entry.type), !isAllowedVariant(entry, ending) {
            report(finding, "\(place()) has content of the blocked type \(entry.type)")
        }
        if isProgram || name.isOfPage, let inner = name.innerExtension, FileTypes.decoys.contains(inner) {
            report(.doubleExtension, "\(place()) looks like a .\(inner) file")
        }
        if name.hidesExtension { report(.hiddenExtension, "\(place()) hides its extension") }
        if entry.depth == 0, FileTypes.contradicts(entry.type, extension: ending) {
            report(.mismatch, "\(place()) has content of type \(entry.type)")
        }
    }

    /// An allowed .dll has the content of an .exe, and a .docx is not meant if `zip` is blocked.
    private func isAllowedVariant(_ entry: FileEntry, _ ending: String) -> Bool {
        settings.allowedTypes.contains(ending) && FileSettings.programs.contains(ending)
            || entry.type == "zip" && !entry.traits.contains(.archive)
    }

    private mutating func report(_ finding: FileFinding, _ evidence: @autoclosure () -> String) {
        let kind = finding.kind
        guard !result.findings.contains(where: { $0.name == kind.name }) else { return }
        result.findings.append(
            Finding(
                kind.name, weight: kind.weight, evidence: evidence(), cause: kind.cause,
                hardReason: finding == .program || finding == .programInArchive ? .program : nil,
                isWatched: settings.mode == .watch))
    }

    private mutating func reportIncomplete(_ finding: FileFinding, _ evidence: String) {
        report(finding, evidence)
        skip(evidence, settings.onIncomplete)
    }

    private mutating func skip(_ reason: String, _ action: FilterAction) {
        let check = SkippedCheck("files", reason: reason, action: settings.mode == .watch ? .accept : action)
        if result.skipped.count(where: { $0.check == check.check && $0.action == check.action })
            < Self.skippedMost
        {
            result.skipped.append(check)
        }
    }

    private static func shown(_ name: String) -> String {
        let end = name.unicodeScalars.suffix(shownScalarsLongest)
        return name.isEmpty
            ? "a file without a name" : "\"\(end.startIndex > name.startIndex ? "..." : "")\(String(end))\""
    }
}
