package import FilterValues
package import MessageAnalysis

/// Turns what is known about the attachments of one message into findings. Each is reported once.
package struct FileChecks: Sendable {
    private static let shownScalarsLongest = 80
    private static let skippedMost = 8

    /// An archive with more files is a web site or a manual, which may have a login page.
    private static let entriesFew = 12

    package private(set) var result: CheckResult
    /// For `MessageView.adopt`.
    package private(set) var contents = FileContents()
    private let settings: FileSettings

    package init(_ settings: FileSettings, continuing result: CheckResult = CheckResult()) {
        (self.settings, self.result) = (settings, result)
    }

    /// The checks that need only names and first octets.
    package mutating func examine(_ view: MessageView) {
        for part in view.parts where part.isFile || part.role == .message {
            // A forwarded message is named after its subject, which may end in "Node.js".
            if part.fields.contains(where: { $0.name == "from" }) { continue }
            for name in part.fileNames.isEmpty ? [""] : part.fileNames {
                let entry = FileEntry(name: name, type: part.format?.rawValue ?? "")
                let isPicture = part.type.hasPrefix("image/") && part.format == nil
                examineName(
                    of: entry, place: Self.shown(name),
                    isData: isPicture || part.type.hasPrefix("text/") && !part.isBinary)
            }
        }
        for (index, text) in view.texts.enumerated() {
            let part = view.parts[text.partIndex]
            if text.html == nil, EmbeddedFiles.hasUnreadEncoding(text.source) {
                skip("a text contains a file in BinHex or yEnc", settings.onIncomplete)
            }
            guard part.isFile, text.html != nil else { continue }
            var traits = PageTraits.traits(ofText: index, in: view)
            // Logos are related parts, and Exchange turns the rest of a body into ATT00001.htm.
            if !text.isAttached || part.parent.map({ view.parts[$0].type }) == "multipart/related"
                || part.fileName?.hasPrefix("ATT0") != false
            {
                traits.remove(.page)
            }
            examinePage(traits, place: Self.shown(part.fileName ?? ""))
        }
        if view.parts.contains(where: \.isFragment) {
            reportIncomplete(
                .fragment, "a file may continue in another piece of this message (message/partial)")
        }
        // The sender and the recipient chose this, so `on-incomplete` does not hold it.
        if view.parts.contains(where: \.isEncrypted) {
            skip("the content is wrapped in S/MIME or PGP", .accept)
        }
        if view.defects.contains(.partsNotExamined) {
            report(.exceedsLimits, "the MIME structure exceeds a limit")
            skip("some MIME parts were not examined", settings.onIncomplete)
        }
    }

    /// The checks on what a worker process found in one part.
    package mutating func examine(
        _ outcome: FileInspector.Outcome, of index: Int, in view: MessageView, _ choice: PartChoice
    ) {
        let name = view.parts[index].isFile ? Self.shown(view.parts[index].fileName ?? "") : "the text"
        switch outcome {
        case .failure(.busy):
            skip("\(name) was not opened: \(InspectionFailure.busy)", .tempfail)
        case .failure(let failure) where choice.pictures.contains(index):
            skip("\(name) was not searched for QR codes: \(failure)", .accept)
        case .failure(let failure):
            skip(
                "\(name) was not opened: \(failure)",
                failure == .tooLarge ? settings.onIncomplete : settings.onFailure)
        case .success(let report):
            if settings.mode == .on { contents.append(report.contents) }
            var outer: [FileEntry] = []
            for entry in report.entries {
                outer.removeLast(max(0, outer.count - entry.depth))
                examine(entry, inside: outer, entryCount: report.entries.count)
                outer.append(entry)
            }
        }
    }

    mutating func reportPicturesLeftOut() {
        skip(
            "some pictures were not searched for QR codes: too many, too large or of an unsupported kind",
            .accept)
    }

    private mutating func examinePage(_ traits: Set<FileEntry.Trait>, place: @autoclosure () -> String) {
        if traits.contains(.asksForPassword) { report(.passwordPage, "\(place()) asks for a password") }
        if traits.contains(.buildsFile) {
            report(.buildingPage, "\(place()) builds a file or page from hidden data")
        }
        if traits.contains(.redirects) { report(.redirectingPage, "\(place()) only leads to another page") }
        if traits.contains(.activePage) {
            report(.activePage, "\(place()) is a page with a script, a password field or a redirect")
        } else if traits.contains(.page) {
            report(.page, "\(place()) opens in a browser")
        }
    }

    private mutating func examine(_ entry: FileEntry, inside outer: [FileEntry], entryCount: Int) {
        var place: String {
            (outer + [entry]).reversed().map {
                $0.traits.contains(.text) && $0.name.isEmpty ? "the text" : Self.shown($0.name)
            }.joined(separator: " in ")
        }
        let traits = entry.traits
        // The name of the attachment itself was checked with its declared type.
        examineName(of: entry, place: place, isData: entry.depth == 0)
        if outer.last?.traits.contains(.archive) == true, traits.contains(.archive) {
            report(.nestedArchive, "\(place) is an archive")
        }
        if entry.depth == 0 {
            examinePage(traits.subtracting([.page]), place: place)
        } else if entryCount <= Self.entriesFew {
            let isAlone = entryCount == entry.depth + 1
            examinePage(isAlone ? traits : traits.subtracting([.page]), place: place)
        } else if !traits.isDisjoint(with: [.asksForPassword, .buildsFile]) {
            examinePage(traits.intersection([.activePage]), place: place)
        }
        if traits.contains(.macros) { report(.macros, "\(place) has macros") }
        if traits.contains(.automaticMacros) {
            report(.automaticMacros, "\(place) has macros that run by themselves")
        }
        if traits.isSuperset(of: [.automaticMacros, .systemCalls]) {
            report(
                .systemMacros,
                "\(place) has macros that run by themselves and can start programs or write files")
        }
        if traits.contains(.sealed) { skip("\(place) is an encrypted PDF", settings.onIncomplete) }
        if traits.contains(.unexamined) {
            skip("\(place) may contain files or links that cannot be read", settings.onIncomplete)
        }
        if traits.contains(.picturesLeftOut) { reportPicturesLeftOut() }
        if traits.contains(.librariesMissing) {
            skip(
                "QR codes are not read: install libzbar0, libstb0, libtiff6, libturbojpeg0 and libwebp7",
                .accept)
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

    /// - Parameter isData: the content is text or a picture, so the extension `com` is more likely the end of a domain.
    private mutating func examineName(of entry: FileEntry, place: @autoclosure () -> String, isData: Bool) {
        let name = FileName(entry.name)
        let ending = name.fileExtension ?? ""
        // Mail programs name inline pictures after their Content-ID, such as logo@example.com.
        let isHarmless =
            ending == "com" && (isData || !entry.type.isEmpty || entry.name.contains("@"))
            || FileTypes.binaryPrograms.contains(ending) && FileTypes.pictures.contains(entry.type)
        let isProgram = settings.isProgram(ending) && !isHarmless
        let finding: FileFinding = entry.depth == 0 ? .program : .programInArchive
        if isProgram {
            report(finding, "\(place()) has the blocked extension .\(ending)")
        } else if settings.isProgram(entry.type), !isAllowedVariant(entry, ending) {
            report(finding, "\(place()) has content of the blocked type \(entry.type)")
        }
        if isProgram || name.isOfPage, let inner = name.innerExtension, FileTypes.decoys.contains(inner) {
            report(.doubleExtension, "\(place()) looks like a .\(inner) file")
        }
        // Business software pads the names of its PDFs to a fixed width.
        if name.hidesExtension, !FileTypes.decoys.contains(ending) {
            report(.hiddenExtension, "\(place()) hides its extension")
        }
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
        if !result.skipped.contains(check),
            result.skipped.count(where: { $0.check == check.check && $0.action == check.action })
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
