import MailValues
package import MessageAnalysis

/// What `FraudModel` uses of a message: its wording, its sender, and where its links lead.
///
/// The header and the markup are left out. In model-written mail they are made up, and would give its author away.
/// A change to any feature needs a new `FraudModel.version` and a newly trained model.
package struct FraudFeatures: Sendable {
    static let fileWordsMost = 150

    /// The keys of the words, the word pairs, the sender's words and the shape, each key once.
    package let keys: [[UInt32]]

    package init(_ view: MessageView, _ features: MessageFeatures) {
        var files = Words(countMost: Self.fileWordsMost)
        for text in view.fileTexts { text.withUnsafeBufferPointer { files.read($0) } }
        let text = features.subject.all + features.body.all + files.all
        let author = view.from.first
        let sender = Words(
            "\(author?.name ?? "") \(author?.address ?? "")", countMost: 2 * MessageFeatures.senderWordsMost)

        var shape = Traits()
        shape.addSender(view, name: features.sender)
        shape.add("words", features.body.all.count, steps: 20, 60, 150, 290)
        for part in view.parts where part.isFile { shape.add("file", (part.fileExtension ?? "").utf8) }
        shape.addTargets("link", of: view.links, author: author?.host)
        shape.addTargets("file-link", of: view.fileLinks, author: author?.host)

        keys = [
            FeatureGroup.words.keys(text.count) { text[$0].hash },
            FeatureGroup.pairs.keys(text.dropFirst().count) { text[$0].hash.followed(by: text[$0 + 1].hash) },
            FeatureGroup.sender.keys(sender.all.count) { sender.all[$0].hash },
            FeatureGroup.shape.keys(shape.hashes.count) { shape.hashes[$0] },
        ]
    }
}

extension Traits {
    fileprivate mutating func addTargets(_ name: StaticString, of links: [Link], author: HostName?) {
        var count = 0
        for link in links.prefix(Self.linksMost) where link.isWeb && link.source != .image {
            guard let host = link.host else { continue }
            count += 1
            let isOwn = host.registrableDomain == author?.registrableDomain
            add(name, (isOwn ? " own" : " foreign").utf8)
            if !isOwn { add(name, host.registryDomain.utf8) }
        }
        add(name, count, steps: 0, 1, 3, 10)
    }
}
