package import MailValues

extension Envelope {
    /// What every event of a message repeats, so that its reader need not look the message up.
    package struct Labels: Sendable, Equatable {
        /// The values, with a tab between them. None of them contains one.
        package let stored: String

        package init(stored: String) { self.stored = stored }

        /// - Parameter metadata: A JSON object.
        package init(
            tenant: String?, messageID: String?, metadata: String?, hidesTargets: Bool = false,
            owners: [Domain: String] = [:], firstID: QueueID? = nil
        ) {
            var text = "\(tenant ?? "")\t\(messageID ?? "")\t\(metadata ?? "")"
            if !owners.isEmpty || firstID != nil {
                text += hidesTargets ? "\th\t" : "\t\t"
                text += owners.map { "\($0.name)=\($1)" }.sorted().joined(separator: " ")
                if let firstID { text += "\t\(firstID)" }
            }
            // Release 0.3.0 needs the mark both as the fourth value and at the end.
            stored = hidesTargets ? text + "\th" : text
        }

        package var tenant: String? { value(0) }
        package var messageID: String? { value(1) }
        package var metadata: String? { value(2) }
        /// The message is for another tenant, whose alias targets and servers its own tenant must not see.
        package var hidesTargets: Bool { stored.utf8.last == 0x68 && value(3) != nil }

        /// The `Tenure` of our domains among those of the sender and the recipients, when the message was accepted.
        package var owners: [Domain: String] {
            (value(4) ?? "").utf8.split(separator: 0x20).reduce(into: [:]) { owners, pair in
                let name = pair.prefix { $0 != 0x3D }
                owners[Domain(Substring(name))] = String(Substring(pair.dropFirst(name.count + 1)))
            }
        }

        /// Nil unless the message has got a new id.
        var firstID: QueueID? { value(5).flatMap { QueueID($0) } }

        /// For a message that the node writes. It belongs to no tenant, but must not reach a domain's next owner.
        package init?(owners: [Domain: String]) {
            guard !owners.isEmpty else { return nil }
            self.init(tenant: nil, messageID: nil, metadata: nil, owners: owners)
        }

        private func value(_ index: Int) -> String? {
            var rest = stored.utf8[...]
            for _ in 0..<index { rest = rest.drop { $0 != 0x09 }.dropFirst() }
            let value = rest.prefix { $0 != 0x09 }
            return value.isEmpty ? nil : String(Substring(value))
        }
    }

    package var hidesTargets: Bool { labels?.hidesTargets == true }

    /// Records that the present owner of a domain may get the message.
    package mutating func setOwner(_ tenure: String, of domain: Domain) {
        labels = Labels(
            tenant: labels?.tenant, messageID: labels?.messageID, metadata: labels?.metadata,
            hidesTargets: hidesTargets,
            owners: (labels?.owners ?? [:]).merging([domain: tenure]) { $1 }, firstID: labels?.firstID)
    }

    /// The id under which the message was accepted. It does not belong to a tenant that was added later.
    package var firstID: QueueID { labels?.firstID ?? id }

    /// Makes it a new message, which remembers `firstID`.
    package mutating func renew(as newID: QueueID, at now: Timestamp) {
        let first = firstID
        labels = labels.map {
            Labels(
                tenant: $0.tenant, messageID: $0.messageID, metadata: $0.metadata,
                hidesTargets: $0.hidesTargets,
                owners: $0.owners, firstID: first)
        }
        (id, acceptedAt) = (newID, now)
    }

    /// The labels for a report about this message, which must not reach the next owner of the sender's domain.
    package var labelsOfReport: Labels? {
        guard let domain = reversePath.mailbox?.domain, let first = recipients.first else { return nil }
        if let tenure = labels?.owners[domain] { return Labels(owners: [domain: tenure]) }
        // Without labels, the node had no tenants.
        let mayBeOwn =
            labels == nil && origin.client != nil && (first.approach == nil || first.approach?.sender != nil)
        return mayBeOwn ? Labels(owners: [domain: ""]) : nil
    }

    /// Passes the labels and the account to `add`, with the names that events give them.
    package func describeLabels(_ add: (StaticString, String?) -> Void) {
        describeMailing(add)
        guard let labels else { return }
        add("tenant", tenant)
        add("account", origin.account)
        add("message_id", labels.messageID)
        add("metadata", labels.metadata)
        add("first_id", labels.firstID?.description)
    }
}
