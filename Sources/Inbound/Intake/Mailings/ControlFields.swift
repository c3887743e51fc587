import Charsets
import HTTPMessages
import Injection
import MessageChanges
import MessageFormat
import SMTPProtocol

/// The header fields in which a client names the mailing, the kind and the schedule of its message.
struct ControlFields {
    /// In lower case. `X-Campaign` and `X-Schedule` are the names of KumoMTA.
    private enum Name: String, CaseIterable {
        case mailing = "x-mailing"
        case campaign = "x-campaign"
        case kind = "x-mail-kind"
        case schedule = "x-schedule"
    }

    /// The first value of each field.
    private var values: [Name: [UInt8]] = [:]

    /// Nil if the header has none.
    init?(in header: HeaderEdit) {
        guard header.hasExtensionField else { return nil }
        for name in Name.allCases {
            if let value = header.values(of: name.rawValue).first { values[name] = value }
        }
        // Other programs use this name too.
        if let value = octets(of: .schedule), value.first != 0x7B, !Self.looksLikeTime(value) {
            values[.schedule] = nil
        }
        if values.isEmpty { return nil }
    }

    /// Only a schedule can refuse the message, because ignoring it would send the message too early.
    func request() throws(RequestProblem) -> DeliveryRequest {
        var request = DeliveryRequest()
        if let schedule = octets(of: .schedule) {
            if schedule.first == 0x7B {
                do { request = try DeliveryRequest(schedule: schedule) } catch {
                    throw RequestProblem("X-Schedule: \(error)")
                }
            } else {
                request.start = .at(String(decoding: schedule, as: UTF8.self))
            }
        }
        request.mailing = label(in: .mailing) ?? label(in: .campaign)
        if let word = octets(of: .kind) {
            request.kind = DeliveryRequest.Kind(rawValue: String(decoding: word, as: UTF8.self).lowercased())
        }
        return request
    }

    /// It has the separators of `2030-05-17T09:00`.
    private static func looksLikeTime(_ value: [UInt8]) -> Bool {
        value.count > 13 && value[4] == 0x2D && value[7] == 0x2D && value[13] == 0x3A
    }

    /// Mail libraries write a long value as encoded words, even if it is ASCII. An empty value counts as none.
    private func octets(of name: Name) -> [UInt8]? {
        guard let value = values[name], !value.isEmpty else { return nil }
        return value.contains(0x3F)
            ? EncodedWords.decoded(value) { Charset.decode($0, label: $1).utf8 } : value
    }

    /// Reads UTF-8 or Latin-1, and cuts a long label. A folded line may begin with a tab.
    private func label(in name: Name) -> String? {
        guard let given = octets(of: name) else { return nil }
        let value: [UInt8] = given.map { $0 == 0x09 ? 0x20 : $0 }
        let text =
            String(validating: value, as: UTF8.self) ?? String(value.map { Character(Unicode.Scalar($0)) })
        var label = String(text.prefix(DeliveryRequest.labelOctetsLongest))
        while label.utf8.count > DeliveryRequest.labelOctetsLongest { label.removeLast() }
        return DeliveryRequest.isLabel(label) ? label : nil
    }

    /// The header without these fields. One that the client has signed stays, or its signature would break.
    func removed(from header: HeaderEdit, rules: HeaderRules) -> HeaderEdit {
        let names = Set(values.keys.map(\.rawValue)).subtracting(Self.signedNames(in: header))
        guard !names.isEmpty else { return header }
        var fields = PassingHeader([header.editedSection])
        fields.removeFields(where: names.contains)
        return HeaderEdit(fields.content + header.body, rules: rules)
    }

    /// RFC 6376 §3.5: the tag `h` lists them.
    fileprivate static func signedNames(in header: HeaderEdit) -> [String] {
        (header.values(of: "DKIM-Signature") + header.values(of: "ARC-Message-Signature")).flatMap { value in
            value.filter { $0 > 0x20 }.split(separator: 0x3B).filter { $0.starts(with: "h=".utf8) }
                .flatMap { $0.dropFirst(2).split(separator: 0x3A) }
                .map { String(decoding: $0, as: UTF8.self).lowercased() }
        }
    }
}

extension HeaderEdit {
    /// Whether the client's signature lists one of these fields. Removing or adding that field would break it.
    ///
    /// - Parameter names: in lower case.
    func hasSigned(_ names: [String]) -> Bool {
        ControlFields.signedNames(in: self).contains { names.contains($0) }
    }

    /// Whether it has the fields of a newsletter or a mailing list (RFC 2369, RFC 2919).
    var looksLikeBulk: Bool { isListMail || !values(of: "List-Unsubscribe").isEmpty }

    /// Receipts and notifications can have `List-Unsubscribe` too, but not these fields.
    var isListMail: Bool {
        !values(of: "List-Id").isEmpty
            || values(of: "Precedence").contains {
                ["bulk", "list"].contains(String(decoding: $0, as: UTF8.self).lowercased())
            }
    }
}
