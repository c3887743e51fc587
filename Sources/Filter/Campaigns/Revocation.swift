package import MailValues
package import ReplicatedFacts

/// The payload of an order that revokes reports.
///
/// Reports up to the listed versions are void. Later reports about the subject are ignored until the order
/// expires.
package struct Revocation: Sendable, Equatable {
    package enum Subject: Sendable, Hashable {
        /// All that nodes said of one fingerprint.
        case fingerprint(Fingerprint)
        /// All judgements of one node.
        case origin(NodeID)
    }

    package var subject: Subject
    package var covered: [NodeID: Version]

    /// Origins in one revocation.
    package static let originsLongest = 1024

    package init(_ subject: Subject, covered: [NodeID: Version]) {
        self.subject = subject
        self.covered = covered
    }

    package var subjectOctets: [UInt8] {
        switch subject {
        case .fingerprint(let fingerprint): [1] + fingerprint.octets
        case .origin(let node): [2] + node.octets
        }
    }

    package var octets: [UInt8] {
        var writer = FieldWriter()
        for (origin, version) in covered.sorted(by: { $0.key < $1.key }) {
            var entry = FieldWriter()
            entry.bytes(1, origin.octets)
            entry.number(2, version.incarnation)
            entry.number(3, version.counter)
            writer.element(1, entry.octets)
        }
        return writer.octets
    }

    package init?(subject octets: [UInt8], _ value: [UInt8]) {
        let rest = Array(octets.dropFirst())
        switch octets.first {
        case 1:
            guard let fingerprint = Fingerprint(octets: rest) else { return nil }
            subject = .fingerprint(fingerprint)
        case 2:
            guard let node = NodeID(octets: rest) else { return nil }
            subject = .origin(node)
        default: return nil
        }
        covered = [:]
        guard let entries = NumberedFields(value)?.list(1) else { return nil }
        for entry in entries {
            guard covered.count < Self.originsLongest, let fields = NumberedFields(entry),
                let node = NodeID(octets: fields.octets(1))
            else { return nil }
            covered[node] = Version(incarnation: fields[2], counter: fields[3])
        }
    }
}
