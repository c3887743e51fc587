package import MailValues
package import ReplicatedFacts

/// An admission as a fact. It carries its own signatures, so any member may publish it.
///
/// The sponsor publishes it first. Later the running member with the lowest id republishes it, for members
/// that were down.
package struct AdmissionFact: Fact {
    package var admission: Admission

    package static let description = FactDescription(
        kind: FactKind(rawValue: 10), name: "admission", isUrgent: true, lifetimeLongest: nil,
        bounds: FactBounds(
            keys: AdmissionBook.countLongest, octets: 4 << 20, subjectOctets: 32,
            valueOctets: Admission.octetLimit, overflow: .refuse))

    package init(_ admission: Admission) { self.admission = admission }

    package static func octets(of subject: NodeID) -> [UInt8] { subject.octets }
    package static func subject(_ octets: [UInt8]) -> NodeID? { NodeID(octets: octets) }

    package var octets: [UInt8] { admission.octets }

    package init?(octets: [UInt8]) {
        guard let admission = Admission(decoding: octets) else { return nil }
        self.admission = admission
    }
}
