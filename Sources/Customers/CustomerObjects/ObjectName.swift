package import AdminProtocol
import Cryptography
import MailValues
import SMTPProtocol
import SenderPolicy

/// The one spelling of each object's name.
enum ObjectName {
    static let keyMark = "._domainkey."

    static func word(_ text: String) -> String? {
        let name = text.lowercased()
        guard (1...63).contains(name.utf8.count),
            name.first?.isLetter == true || name.first?.isNumber == true,
            name.utf8.allSatisfy(isInWord)
        else { return nil }
        return name
    }

    static func isInWord(_ octet: UInt8) -> Bool {
        switch Unicode.Scalar(octet) {
        case "a"..."z", "A"..."Z", "0"..."9", "-", "_", ".": true
        default: false
        }
    }

    static func host(_ text: String) -> String? {
        guard let name = Domain(text.last == "." ? String(text.dropLast()) : text).aLabel?.name else {
            return nil
        }
        let labels = name.split(separator: ".", omittingEmptySubsequences: false)
        return name.utf8.count <= 253 && labels.allSatisfy { word(String($0)) != nil }
            && labels.last?.first?.isLetter == true ? name : nil
    }

    static func domain(_ text: String) -> String? { host(text).flatMap { $0.contains(".") ? $0 : nil } }

    /// The selector and the domain in the name of a key.
    static func key(_ text: String) -> (selector: String, domain: String)? {
        let parts = text.lowercased().split(separator: keyMark)
        guard parts.count == 2, let selector = word(String(parts[0])), !selector.contains(".."),
            selector.last != ".",
            let domain = domain(String(parts[1]))
        else { return nil }
        return (selector, domain)
    }
}

extension ObjectKind {
    private func spelling(of text: String) -> String? {
        switch self {
        case .tenant, .token, .webhook: return ObjectName.word(text)
        case .source:
            return IPAddress(text).flatMap {
                $0 == .v4(0) || $0 == .v6(high: 0, low: 0) ? nil : $0.description
            }
        case .domain where text.first == ".":
            return ObjectName.host(String(text.dropFirst())).map { "." + $0 }
        case .domain: return ObjectName.domain(text)
        case .account: return text.contains(":") ? nil : PreparedName(text)?.text
        case .key: return ObjectName.key(text).map { $0.selector + ObjectName.keyMark + $0.domain }
        case .entry: return SenderEntry(text)?.description
        case .mailing: return (1...DeliveryRequest.labelOctetsLongest).contains(text.utf8.count) ? text : nil
        }
    }

    package func name(from text: String) throws(AdminProblem) -> String {
        guard let name = spelling(of: text), name.utf8.count <= 600, name.utf8.allSatisfy({ $0 >= 0x20 })
        else {
            throw AdminProblem(
                .badRequest, "\"\(text.printable(limit: 80))\" is not a valid name for this \(rawValue)",
                advice: "use \(outline.naming)")
        }
        return name
    }
}
