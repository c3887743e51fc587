import Delivery
import HandoverProtocol
import MailValues
import QueueEngine
import Synchronization

/// A message goes to the holder of its copy in a *short offer*, which has only its id and a digest of its envelope.
///
/// The holder's shell completes the offer from the copy, so the machines treat it like any other.
extension LeavingShell {
    // MARK: The leaving node

    enum ShortOffer: Equatable {
        case due
        /// A second offer in the same session follows a refusal, so it has the whole message.
        case sent(HandoverSession)
    }

    /// Commits marks. A holder must know of a mark, unless it is the receiver: its adoption then deletes the copy.
    func commitMarks(_ envelopes: [Envelope], _ marking: LeavingWrite.Marking, isAgain: Bool) {
        for id in marking.ids { shortOffers[id] = nil }
        guard let copies = seams.copies, takesCopies(marking.receiver) else {
            return commit(envelopes.map { .amend($0) }, .mark(marking))
        }
        var (local, copied) = ([QueueChange](), [QueueChange]())
        for envelope in envelopes {
            let holder = copies.holder(of: envelope.id)
            if holder?.node == marking.receiver { shortOffers[envelope.id] = .due }
            if holder?.node == marking.receiver, holder?.isCurrent == true, !isAgain {
                local.append(.amend(envelope))
            } else {
                copied.append(.amend(envelope))
            }
        }
        commit([(local, copies.localStore), (copied, store)].filter { !$0.0.isEmpty }, .mark(marking))
    }

    /// The write ends with its last part, and fails if one of them does.
    private func commit(_ parts: [([QueueChange], any QueueStore)], _ write: LeavingWrite) {
        let pending = Mutex((count: parts.count, result: Result<Void, StoreError>.success(())))
        for (changes, store) in parts {
            store.commit(changes, lane: inbox) { [inbox] result in
                let rest = pending.withLock {
                    $0 = ($0.count - 1, $0.result.flatMap { result })
                    return $0
                }
                if rest.count == 0 { inbox.put(.written(write, rest.result)) }
            }
        }
    }

    // MARK: The holder

    /// Adds envelope, content and history to a short offer, if this node's copy is in the offered state.
    func completed(_ frame: HandoverFrame, from owner: NodeID) -> HandoverFrame {
        guard case .offer(var offer) = frame, let digest = offer.copyDigest,
            let copy = seams.copies?.copy(of: offer.id, owner: owner, digest: digest)
        else { return frame }
        (offer.envelope, offer.history) = (copy.envelope, copy.history)
        if copy.envelope.chunkCount == 0 { offer.content = [copy.firstPiece] }
        return .offer(offer)
    }

    /// Answers this node's own request for a piece from its copy. Returns false if the frame must be sent.
    func answerFromCopy(_ frame: HandoverFrame, to owner: NodeID) -> Bool {
        guard var piece = receiver.copiedPiece(requestedBy: frame, from: owner),
            let octets = seams.copies?.piece(piece.number, of: piece.id, owner: owner)
        else { return false }
        piece.octets = octets
        handle(.frame(.piece(piece), from: owner))
        return true
    }

    /// One commit that adopts messages of one leaving node.
    struct AdoptionCommit: Sendable {
        var owner: NodeID
        var adoptions: [HandoverReceiver.Adoption]
        var changes: [QueueChange]
    }

    /// Runs outside the loop, because each commit waits for the other uses of its owner's copies.
    nonisolated func replaceCopies() async {
        guard let copies = seams.copies else { return }
        for await commit in adoptionCommits.stream where !Task.isCancelled {
            let (ids, write) = (commit.adoptions.map(\.receipt.id), LeavingWrite.adoptions(commit.adoptions))
            do { try await copies.commit(commit.changes, replacingCopies: ids, of: commit.owner) } catch {
                inbox.put(.written(write, .failure(.sick(detail: "\(error)"))))
                continue
            }
            // † A member that stays deletes its message at the claim, so the new copy must exist by then.
            copies.awaitCopies(of: dispatcher.isStaying(commit.owner) ? ids : []) { [questions] in
                questions.continuation.yield(.claim(commit))
            }
        }
    }
}
