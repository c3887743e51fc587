import FilterValues
import Intake
import MailValues
import MessageChanges
import RoutingPolicy
import Yams

/// One rule of the section `changes`.
struct ChangeConfiguration {
    /// Room for a logo as a `data:` address.
    static let noticeOctetsLongest = 64 << 10
    static let tagOctetsLongest = 64
    /// Name and value must fit one line (RFC 5322 §2.1.1).
    static let fieldOctetsLongest = 900
    /// Without them, the message could not be read or its seals not be checked.
    private static let essentialFields = [
        "From", "Date", "MIME-Version", "Content-Type", "Content-Transfer-Encoding", "ARC-Seal",
        "ARC-Message-Signature", "ARC-Authentication-Results",
    ]

    private var rule: ChangeRule
    private var senders: [String] = []
    private var exceptedSenders: [String] = []
    private var recipients: [String] = []
    private var exceptedRecipients: [String] = []

    private init(name: String) { rule = ChangeRule(name: name) }

    /// After the filter, whose settings it checks.
    static var section: Setting<Configuration> {
        Setting(
            custom: "changes",
            "Subject tags, banners, disclaimers and header edits. All rules that match apply; see runbooks/changes.md.",
            .example(), .shownBefore("dns"),
            showing: [
                ExampleEntry(
                    "external", "any name for the rule", children: settings.entries(defaults: Self(name: "")))
            ]
        ) { top, name, configuration in
            let table = top.section(name)
            for (name, _) in table.keys(.shortName) {
                var entry = Self(name: name)
                let section = table.section(name)
                settings.read(section, into: &entry)
                entry.check(section, configuration.filter)
                if entry.rule.change == Change(name: name), !top.problems.hasErrors {
                    table.warning(name, "changes nothing; add `subject-tag`, `banner` or `disclaimer`")
                }
                configuration.changes.append(entry.completed)
            }
        }
    }

    private var completed: ChangeRule {
        var rule = rule
        if !senders.isEmpty { rule.senders.included = SenderScope(senders) ?? SenderScope() }
        if !recipients.isEmpty { rule.recipients.included = SenderScope(recipients) ?? SenderScope() }
        rule.senders.excepted = SenderScope(exceptedSenders) ?? SenderScope()
        rule.recipients.excepted = SenderScope(exceptedRecipients) ?? SenderScope()
        return rule
    }

    private static var settings: SettingTable<Self> {
        let tag = SettingKind.text.limited("text of at most \(tagOctetsLongest) bytes") {
            $0.utf8.count <= tagOctetsLongest
        }
        return SettingTable<Self> {
            Setting(
                "direction", list: \.rule.directions, .choice,
                "incoming, outgoing, internal or forwarded; one or several",
                .required("write `incoming`, `outgoing`, `internal` or `forwarded`"), .example("incoming"))
            Setting(
                "senders", list: \.senders, addressPattern, "addresses and domains in From; empty means all")
            Setting(
                "except-senders", list: \.exceptedSenders, addressPattern,
                "mail from outside is excepted only if it is authenticated")
            Setting(
                "recipients", list: \.recipients, addressPattern, "addresses and domains; empty means all")
            Setting("except-recipients", list: \.exceptedRecipients, addressPattern, "addresses and domains")
            Setting(
                "first-contact", \.rule.needsFirstContact, .flag,
                "only mail from senders that are new to the filter")
            Setting(
                "subject-tag", optional: \.rule.change.subjectTag, tag, "text before the subject",
                .example("\"[EXTERNAL]\""))
            notice(.banner, \.rule.change.banner, "above", example: "This message is from outside.")
            notice(.disclaimer, \.rule.change.disclaimer, "below", example: "Example Ltd")
            Setting<Self>(
                custom: "add-headers", "they replace fields of the same name", .example("{X-Origin: outside}")
            ) { $2.rule.change.addedFields = addedFields($0.section($1)) }
            Setting(
                "remove-headers", list: \.rule.change.removedFields, removedField, "names; `*` may end a name"
            )
            Setting(
                "hide-client", \.rule.change.hidesClient, .flag,
                "leave the client out of the node's Received header")
            Setting(
                "break-dkim", \.rule.change.breaksSignatures, .flag,
                "change mail to other domains even if that breaks its author's signature")
        }
    }

    private func check(_ section: Section, _ filter: FilterConfiguration) {
        let isFromOutside = !rule.directions.isDisjoint(with: [.incoming, .forwarded])
        if rule.directions.isEmpty, !section.problems.hasErrors {
            section.warning("direction", "is empty, so the rule never applies")
        }
        if rule.needsFirstContact,
            !isFromOutside || filter.mode == .off || filter.learning.historyModeInForce == .off
        {
            section.warning(
                "first-contact",
                "never applies; it needs `direction: incoming`, the filter and `filter.learning.history`")
        }
        if isFromOutside, !exceptedSenders.isEmpty, !filter.authentication.isEnabled {
            section.warning(
                "except-senders",
                "applies only to authenticated senders; set `filter.authentication.enabled: true`")
        }
    }

    private static var addressPattern: SettingKind<String> {
        SettingKind("an address, a domain, or .example.org for all subdomains") { text in
            SettingKind<Mailbox>.mailbox.parse(text)?.description
                ?? SettingKind<String>.domainPattern.parse(
                    text.hasPrefix("@") ? String(text.dropFirst()) : text)
        }
    }

    // MARK: Fields

    private static var removedField: SettingKind<String> {
        SettingKind.headerName.limited("the name of a header field, or its start and `*`") {
            !$0.dropLast().contains("*")
        }
        .checked { pattern, context in
            if let name = essentialFields.first(where: { Change.pattern(pattern, matches: $0) }) {
                context.error("`\(pattern)` would remove \(name), which the recipient needs")
            } else if Change.pattern(pattern, matches: "Received") {
                context.warning("without Received fields, servers cannot detect a mail loop")
            }
            return pattern
        }
    }

    private static func addedFields(_ table: Section) -> [Change.Field] {
        let reserved = essentialFields + ["Received", "Subject", "Message-ID", "DKIM-Signature"]
        return table.keys(.headerName).compactMap { name, _ in
            guard let value = table.value(name, .text) else { return nil }
            if reserved.contains(where: { $0.lowercased() == name.lowercased() }) {
                table.error(name, "cannot be replaced; use a name of your own, such as X-\(name)")
            } else if name.utf8.count + value.utf8.count > fieldOctetsLongest {
                table.error(name, "is longer than \(fieldOctetsLongest) bytes; shorten it")
            } else if !name.lowercased().hasPrefix("x-"), !value.allSatisfy(\.isASCII),
                value.contains(where: "<@".contains)
            {
                // RFC 2047 §5: an address must not be inside an encoded word.
                table.error(
                    name, "has an address, so it must be ASCII; write a name as =?UTF-8?Q?B=C3=BCro?=")
            }
            return Change.Field(name: name, value: value)
        }
    }

    // MARK: Notices

    private static func notice(
        _ kind: Notice.Kind, _ field: WritableKeyPath<Self, Notice?>, _ place: String, example: String
    ) -> SettingTable<Self> {
        let htmlName = "\(kind.rawValue)-html"
        return SettingTable<Self> {
            Setting<Self>(
                custom: kind.rawValue, "text \(place) the message, or {file: PATH}", .example(example)
            ) {
                section, name, entry in
                let (plain, html) = (text(name, in: section), text(htmlName, in: section))
                entry[keyPath: field] = plain.map { Notice(kind, text: $0, html: html) }
            }
            Setting<Self>(
                custom: htmlName, "the same for HTML; default: the text", .example("<p>\(example)</p>")
            ) { section, name, _ in
                guard section.has(name), !section.has(kind.rawValue) else { return }
                section.error(name, "needs `\(kind.rawValue)` too, for messages in plain text")
            }
        }
    }

    private static var lines: SettingKind<String> {
        SettingKind("text of at most \(sizeText(noticeOctetsLongest)), or `{file: PATH}`") { text in
            let isText = text.utf8.allSatisfy { $0 >= 0x20 || [0x09, 0x0A, 0x0D].contains($0) }
            return isText && text.utf8.count <= noticeOctetsLongest && !text.allSatisfy(\.isWhitespace)
                ? text : nil
        }
    }

    private static func text(_ name: String, in section: Section) -> String? {
        guard let node = section.node(name) else { return nil }
        guard node.mapping != nil else {
            // Not through `Section.value`, which would warn of every typographic quote or dash.
            guard !node.isMissing, let text = node.string.flatMap(lines.parse) else {
                return section.value(name, lines)
            }
            if !text.contains(where: \.isWhitespace),
                text.hasPrefix("/") || [".txt", ".html"].contains(where: text.hasSuffix)
            {
                section.error(name, "is the text itself; to read a file, write `{file: \(text)}`")
            }
            return text
        }
        let source = section.section(name)
        defer { source.finish() }
        guard source.require("file", remedy: "give the path of a text file"),
            let path = source.value("file", .file())
        else { return nil }
        do {
            // UTF-16 needs twice the space.
            let file = try FileText(source.paths.files.read(path, 2 * noticeOctetsLongest) ?? [])
            if let line = file.guessedLines.first {
                throw FileText.Problem(line: line, message: FileText.guessRemedy)
            }
            if let text = lines.parse(file.text), !text.hasPrefix("{\\rtf") { return text }
            source.error(
                "file",
                "names \(path), which must be readable plain text of 1B to \(sizeText(noticeOctetsLongest))")
        } catch {
            source.error("file", "names \(path), \(error)")
        }
        return nil
    }
}
