import MailValues
import ReplicatedFacts

/// How a term of copies has ended. A verdict is final once the owner or the holder has acted on it.
package struct TermVerdict: Sendable, Equatable {
    package var term: UInt64
    /// Otherwise the owner has voided the term.
    package var isTakenOver: Bool

    package init(term: UInt64, isTakenOver: Bool) { (self.term, self.isTakenOver) = (term, isTakenOver) }

    /// What holds after this wish.
    func merged(with old: TermVerdict?) -> TermVerdict { old.flatMap { $0.term >= term ? $0 : nil } ?? self }

    /// Whether a stored verdict says that the term was taken over. After a later term, its copies are void.
    func takesOver(_ wished: UInt64) -> Bool { term == wished && isTakenOver }
}

extension TermVerdict: FieldCoded {
    init(_ fields: NumberedFields) { self.init(term: fields[1], isTakenOver: fields[2] != 0) }

    func write(to writer: inout FieldWriter) {
        writer.number(1, term)
        writer.number(2, isTakenOver ? 1 : 0)
    }
}

/// The two members that a verdict is about.
struct Parties: Sendable, Hashable {
    let owner, holder: NodeID

    var octets: [UInt8] { owner.octets + holder.octets }
    /// The register with the newest verdict.
    var verdictName: String { "verdict/\(owner)/\(holder)" }
    /// The owner's own register, with the newest term that it has voided as one of two.
    var loneVoidName: String { "lone-void/\(owner)/\(holder)" }
    /// The holder's own register, with the newest term that it has taken over as one of two.
    var loneTakeOverName: String { "lone-take-over/\(owner)/\(holder)" }
    /// The register with the newest wish that was put to the vote of version 0.3.0.
    var oldVoteName: String { "old-vote/\(owner)/\(holder)" }
}

extension Parties {
    /// Only a holder asks for a take-over.
    init(_ wish: TermVerdict, from asker: NodeID, about other: NodeID) {
        (owner, holder) = wish.isTakenOver ? (other, asker) : (asker, other)
    }
}
