import FilterValues
import MailValues
import MessageAnalysis

/// Compares the links in QR codes and PDFs with the sender and the text. hidden-links.yaml gives them their weights.
enum FileLinkRules {
    static let all: [Rule] = [
        Rule("_qr.foreign") { message in
            message.codeLinks.compactMap(\.host).first { message.isForeign($0) }?.name
        },
        Rule("_qr.of-brand") { message in
            let hosts = message.codeLinks.compactMap(\.host)
            return !hosts.isEmpty && hosts.allSatisfy { message.brands.owns($0) || message.own.owns($0) }
                ? "" : nil
        },
        Rule("_qr.only-way") { message in
            let written = message.links.filter { $0.source != .qrCode }.compactMap(\.host?.name)
            return message.codeLinks.compactMap(\.host).first { !written.contains($0.name) }?.name
        },
        Rule("_qr.has-recipient") { message in
            guard let address = message.context.recipients.first?.description else { return nil }
            let encoded = Base64.encode(Array(address.utf8)).prefix(address.utf8.count * 4 / 3)
            let forms = [address, address.split(separator: "@").joined(separator: "%40"), encoded.text]
            return message.codeLinks.contains { link in forms.contains { link.path.includes($0) } } ? "" : nil
        },
        Rule("_pdf.foreign") { message in
            let hosts = message.fileLinks.filter { $0.source == .pdf }.compactMap(\.host)
            return hosts.allSatisfy { message.isForeign($0) } ? hosts.first?.name : nil
        },
    ]
}

extension RuleMessage {
    /// A PDF with links to more hosts is a paper or a catalogue. Among so many, one would look suspect by chance.
    private static let pdfHostsMost = 5

    static func fileLinks(of view: MessageView) -> [Link] {
        guard view.fileLinks.count > pdfHostsMost else { return view.fileLinks }
        let hosts = Set(view.fileLinks.filter { $0.source == .pdf }.map(\.host))
        return view.fileLinks.filter { $0.source != .pdf || hosts.count <= pdfHostsMost }
    }

    var codeLinks: [Link] { fileLinks.filter { $0.source == .qrCode } }

    /// The text of each attached document, on a line of its own.
    var fileText: [UInt8] {
        view.fileTexts.reduce(into: []) { text, next in
            text.append(0x0A)
            text.appendSearchable(next)
        }
    }

    fileprivate func isForeign(_ host: HostName) -> Bool {
        host.registrableDomain != authorDomain && !own.owns(host)
    }
}
