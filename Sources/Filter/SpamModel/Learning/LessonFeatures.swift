import Cryptography
package import MessageAnalysis

/// What the learning classifier uses of a message. It does not depend on the session, so a saved file has the same.
///
/// Lessons are stored in this form, and their messages are gone. So the features of a released version never change:
/// if the shipped model gets other features, the code that computes these must stay. `LearningTests` has their values.
package struct LessonFeatures: Sendable, Equatable {
    package static let version: UInt64 = 1
    /// A further group of the shipped model is not part of this version.
    private static let sources: [FeatureGroup] = [.words, .pairs, .subject, .sender, .shape, .header]
    /// The influence of words, pairs, subject, sender's name, shape, and origin.
    static let influences: [Float] = [1, 0.6, 0.5, 0.5, 0.5, 1]
    static let keysPerGroupMost = 512
    private static let originsMost = 12

    /// Keys of 24 bits, for each group.
    let groups: [[UInt32]]

    init(groups: [[UInt32]]) { self.groups = groups }

    package init(_ features: MessageFeatures, _ view: MessageView) {
        var origins: [FeatureHash] = []
        origins.reserveCapacity(Self.originsMost)
        func add(_ kind: UInt8, _ text: String?) {
            guard let text, origins.count < Self.originsMost else { return }
            origins.append(FeatureHash().adding(CollectionOfOne(kind)).adding(text.utf8))
        }
        add(1, view.from.first?.address)
        add(2, view.from.first?.host?.registrableDomain)
        for part in view.parts where part.isFile { add(3, "\(part.sizeOctets)") }
        var last: String?
        for link in view.links where link.host?.registrableDomain != last {
            last = link.host?.registrableDomain
            add(4, last)
        }
        var groups = Self.sources.map { features.keys[$0.rawValue] }
        groups[FeatureGroup.header.rawValue] = FeatureGroup.header.keys(origins.count) { origins[$0] }
        self.groups = groups
    }

    /// Equal for messages with the same words, author, links and attachments. Digits do not count.
    package var identity: UInt64 {
        var hash = SHA256()
        // The shape is left out, because servers add to the header.
        for (index, keys) in groups.enumerated() where index != FeatureGroup.shape.rawValue {
            keys.withUnsafeBytes { hash.update($0) }
        }
        return hash.finish().prefix(8).reduce(0) { $0 << 8 | UInt64($1) }
    }

    /// Each group is scaled by its size, as in the shipped model.
    func scale(ofGroup index: Int) -> Float {
        Self.influences[index] / Float(groups[index].count + 3).squareRoot()
    }
}
