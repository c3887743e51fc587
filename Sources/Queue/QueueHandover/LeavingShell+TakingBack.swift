import HandoverProtocol
import MailValues
import QueueEngine

/// Answers the claims of receivers, and ends the passes of those that have died.
extension LeavingShell {
    /// The messages that the receiver must not deliver. Nil if it must ask again.
    func answerClaim(_ ids: [QueueID], _ mark: Envelope.Handover) -> Set<QueueID>? {
        guard isRunning, store.isCertain, !leavingNode.isUnmarking(anyOf: ids, for: mark.node),
            let takenBack = try? LeavingNotes.takenBack(from: mark.node, in: store)
        else { return nil }
        work(on: [.event(.leavingNode(.claimed(ids, mark)))])
        return Set(ids.filter { takenBack[$0] == mark.epoch })
    }

    func locateStrandedMail() {
        for pass in leavingNode.strandedPasses where locating.insert(pass.mark.node).inserted {
            questions.continuation.yield(.locate(pass))
        }
    }

    func located(_ pass: LeavingNode.StrandedPass, takenOver: Set<QueueID>?) {
        locating.remove(pass.mark.node)
        guard let takenOver else { return }
        takenBackEpochs[pass.mark.node] = pass.mark.epoch
        handle(.leavingNode(.located(pass, takenOver: takenOver)))
    }

    /// † A receiver that returns must learn what was taken back, so that is stored in the write that removes the marks.
    func takeBackNotes(for envelopes: [Envelope]) -> [QueueChange] {
        takenBackEpochs.flatMap { receiver, epoch -> [QueueChange] in
            let ids = envelopes.filter { $0.offered == Envelope.Handover(receiver, epoch: epoch) }.map(\.id)
            guard !ids.isEmpty else { return [] }
            let older = ((try? LeavingNotes.takenBack(from: receiver, in: store)) ?? [:]).filter {
                $1 < epoch
            }
            return Set(older.keys).subtracting(ids).map {
                LeavingNotes.takeBack($0, from: receiver, epoch: nil)
            }
                + ids.map { LeavingNotes.takeBack($0, from: receiver, epoch: epoch) }
        }
    }

    /// Calls to other members.
    enum Question: Sendable {
        case locate(LeavingNode.StrandedPass)
        case claim(AdoptionCommit)
    }

    /// Runs outside the loop. A silent member delays no call to another.
    nonisolated func askMembers() async {
        guard let copies = seams.copies else { return }
        await withDiscardingTaskGroup { group in
            for await question in questions.stream {
                group.addTask { [inbox] in
                    switch question {
                    case .locate(let pass):
                        inbox.put(.located(pass, takenOver: await copies.takenOver(of: pass)))
                    case .claim(let commit):
                        await copies.claim(commit.adoptions.map(\.receipt), from: commit.owner)
                        inbox.put(.written(.adoptions(commit.adoptions), .success(())))
                    }
                }
            }
        }
    }
}
