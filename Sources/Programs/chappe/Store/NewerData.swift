import Glibc
import MailValues
import QueueEngine
import QueueStorage

/// Copies what only the present store has into the restored one, because there may be no other copy of it.
struct NewerData {
    /// Keeps one kind of data. Damage that stops a step does not stop the others.
    struct Step {
        /// Names the data in "cannot keep all newer …".
        let subject: String
        let run: (_ present: RocksQueue, _ restored: RocksQueue, inout RestoreReport) throws -> Void
    }

    let isOfOtherNode: Bool
    let now: Timestamp
    let progress: ProgressLine

    /// It leaves out only what is damaged, and reports that.
    func keep(of presentStore: String, in restoredStore: String, _ report: inout RestoreReport) throws {
        let restored = try open(restoredStore)
        defer { restored.close() }
        do {
            let present = try open(presentStore)
            defer { present.close() }
            for step in mailSteps + stateSteps {
                do { try step.run(present, restored, &report) } catch let error where Self.isDamage(error) {
                    report.problems.append(
                        "cannot keep all newer \(step.subject) (\(error)); see runbooks/restore-backup.md")
                }
            }
        } catch {
            if case StoreOpenError.missing = error { return }
            guard Self.isDamage(error) else {
                throw Complaint(
                    "the mail in \(presentStore) cannot be kept (\(error)); correct that, or move the directory away"
                )
            }
            report.problems.append(
                "cannot open the former store (\(error)), so its newer mail, copies, customer data and suppressions "
                    + "are not kept; see runbooks/restore-backup.md"
            )
        }
    }

    static func isDamage(_ error: any Error) -> Bool {
        // RocksDB can call a file corrupt that this process cannot open.
        let isOwnFault = [EACCES, EMFILE, ENFILE, ENOMEM].contains {
            "\(error)".contains(String(cString: strerror($0)))
        }
        switch error {
        case StoreOpenError.damaged, StoreError.damaged: return !isOwnFault
        case StoreOpenError.unsupported, StoreOpenError.unsupportedByLibrary, StoreOpenError.formatTooNew:
            return true
        default: return false
        }
    }

    private func open(_ directory: String) throws -> RocksQueue {
        try RocksQueue.open(directory: directory, options: .forTools, now: now)
    }

    func wait<Value: Sendable>(for work: @escaping @Sendable () async throws -> Value) throws -> Value {
        try Blocking<Result<Value, any Error>>.run {
            do { return .success(try await work()) } catch { return .failure(error) }
        }.get()
    }
}
