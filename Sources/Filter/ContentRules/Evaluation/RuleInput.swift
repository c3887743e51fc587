import FilterValues
import MailValues
import MessageAnalysis

/// Where a rule searches.
enum RuleInput: Hashable, Sendable {
    /// The values of `in`. ops/runbooks/filter-rules.md describes them.
    enum Area: String, CaseIterable {
        case text, opening, html, url, part, headers, defect, helo, from, sender, recipient
        case linkHost = "link-host"
        case linkText = "link-text"
        case qrCode = "qr-code"
        case qrText = "qr-text"
        case pdfLink = "pdf-link"
        case fileText = "file-text"
        case fromName = "from-name"
        case replyTo = "reply-to"
        case reverseName = "reverse-name"
    }

    static let openingOctets = 500

    case area(Area)
    /// The decoded value of each field with this name, which is in lower case.
    case header(String)

    init?(headerName name: String) {
        guard !name.isEmpty, name.utf8.allSatisfy({ $0 > 0x20 && $0 < 0x7F && $0 != 0x3A }) else {
            return nil
        }
        self = .header(name.lowercased())
    }
}

extension RuleInput.Area {
    /// Passes each value to `scan`, as valid UTF-8.
    func read(_ message: RuleMessage, scan: (ArraySlice<UInt8>) -> Void) {
        func scanText(_ text: String?) { if let text, !text.isEmpty { scan(ArraySlice(text.utf8)) } }
        switch self {
        case .text: scan(message.text[...])
        case .opening:
            let end = message.text.dropFirst(RuleInput.openingOctets).drop(while: \.isContinuation).startIndex
            scan(message.text[..<end])
        case .html: for text in message.view.texts where text.html != nil { scan(text.source[...]) }
        case .url:
            let links = message.view.links
            for index in links.indices where links[index].source != .image { scan(links[index].url[...]) }
            for link in message.fileLinks { scan(link.url[...]) }
        case .qrCode: for link in message.codeLinks { scan(link.url[...]) }
        case .qrText: if !message.codeLinks.isEmpty { scan(ArraySlice(message.text + message.fileText)) }
        case .pdfLink: for link in message.view.fileLinks where link.source == .pdf { scan(link.url[...]) }
        case .fileText: if !message.view.fileTexts.isEmpty { scan(message.fileText[...]) }
        case .linkHost: for host in message.linkHosts { scanText(host.name) }
        case .linkText: for index in message.links.indices { scan(message.links[index].shownText[...]) }
        case .part:
            for part in message.view.parts where !part.isEnclosed {
                scanText("\(part.type); \(part.encoding ?? "7bit"); \(part.fileName ?? "")")
            }
        case .headers:
            let header = message.view.rawHeader
            if header.reduce(0, |) < 0x80 { scan(header[...]) } else { scanText(header.text) }
        case .defect: for name in message.view.defects.map(\.rawValue).sorted() { scanText(name) }
        case .helo: scanText(message.context.helloName)
        case .reverseName: scanText(message.reverseName?.name)
        case .from: scanText(message.author?.address)
        case .fromName: scanText(message.author?.name)
        case .replyTo: scanText(message.replyTo?.address)
        case .sender: scanText(message.context.reversePath.map { $0.mailbox?.description ?? "<>" })
        case .recipient: for recipient in message.context.recipients { scanText(recipient.description) }
        }
    }
}
