import MailValues
package import MessageFormat

extension AuthenticationResults {
    /// The Authentication-Results field (RFC 8601 §2.2). Results other than `pass` and `none` have a reason.
    package func field(serviceID: String) -> AddedField {
        var text = serviceID
        text.reserveCapacity(512)
        for entry in entries {
            var status = entry.outcome.status
            if entry.method == "arc" && status == .temperror { status = .fail }  // RFC 8617 §5.2.1
            text += ";\n\(entry.method)="
            text += status.rawValue
            if status != .pass && status != .absent {
                text += " reason="
                text += Self.value(entry.outcome.reason)
                if !entry.properties.isEmpty { text += "\n" }
            }
            text += entry.properties
        }
        return AddedField("Authentication-Results", text)
    }

    /// One line per result, with its reason, for events.
    package var lines: [String] {
        let lines = entries.map {
            "\($0.method)=\($0.outcome.status.rawValue)\($0.properties) (\($0.outcome.reason))"
        }
        guard case .untrusted(let sealer) = arc else { return lines }
        return lines + ["arc not checked (\(sealer ?? "the sealer") is not a trusted sealer)"]
    }

    private struct Entry {
        let method: String
        let outcome: Outcome
        /// Each starts with a space.
        var properties = ""

        init(_ method: String, _ outcome: Outcome, _ pairs: KeyValuePairs<String, String?> = [:]) {
            self.method = method
            self.outcome = outcome
            for case (let name, let text?) in pairs where !text.isEmpty {
                properties += " \(name)=\(value(text))"
            }
        }
    }

    private var entries: [Entry] {
        var entries = [
            Entry("iprev", iprev, ["policy.iprev": client?.description]),
            Entry("spf", spf.outcome, [spf.isHello ? "smtp.helo" : "smtp.mailfrom": spf.domain]),
        ]
        entries += dkim.map {
            Entry(
                "dkim", $0.outcome,
                ["header.d": $0.domain, "header.s": $0.selector, "header.b": $0.signatureStart])
        }
        entries.append(
            Entry(
                "dmarc", dmarc.outcome, ["header.from": dmarc.domain, "policy.dmarc": dmarc.policy?.rawValue])
        )
        switch arc {
        case .notSealed, .untrusted: break
        case .valid(let sealer, _): entries.append(Entry("arc", Outcome(.pass, "sealed by \(sealer)")))
        case .notValid(let outcome): entries.append(Entry("arc", outcome))
        }
        return entries
    }

    /// A token or a quoted string.
    ///
    /// Delimiters are replaced and not escaped, because many readers only search the field for `dkim=pass`.
    private static func value(_ text: String) -> String {
        if text.withOctets({ $0.allSatisfy { $0.isAlphanumeric(or: "-_.") } }) { return text }
        let safe: [UInt8] = text.withOctets { octets in
            octets.map { octet in
                switch Unicode.Scalar(octet) {
                case "\"", "\\", ";", "=", "(", ")": 0x3F
                default: octet
                }
            }
        }
        return "\"\(safe[...].text)\""
    }
}
