import BounceService
import CustomerEvents
import CustomerService
import Glibc
import MailValues
import QueueEngine
import QueueStorage

/// Copies what only the present store has into the restored one, because there may be no other copy of it.
struct NewerData {
    private static let messagesPerCommit = 64

    let now: Timestamp
    let progress: ProgressLine

    /// It goes on without the present store only if that is damaged.
    func keep(of presentStore: String, in restoredStore: String, _ report: inout RestoreReport) throws {
        let restored = try open(restoredStore)
        defer { restored.close() }
        do {
            let present = try open(presentStore)
            defer { present.close() }
            try keepMail(of: present, in: restored, &report)
            try keepCustomers(of: present, in: restored, &report)
            try keepSuppressions(of: present, in: restored, &report)
        } catch {
            if case StoreOpenError.missing = error { return }
            guard Self.isDamage(error) else {
                throw Complaint(
                    "the mail in \(presentStore) cannot be kept (\(error)); correct that, or move the directory away"
                )
            }
            report.problems.append(
                "mail that is only in the former store is not queued (\(error)); see runbooks/restore-backup.md"
            )
        }
    }

    private func keepMail(
        of present: RocksQueue, in restored: RocksQueue, _ report: inout RestoreReport
    ) throws {
        var count = 0
        for batch in try present.ids(missingIn: restored).batches(of: Self.messagesPerCommit) {
            try wait { try await restored.copy(Array(batch), from: present) }
            count += batch.count
            progress.show("\(Wording.count(count, "newer message")) kept …")
        }
        if count > 0 {
            report.lines.append("kept \(Wording.count(count, "message")) that the backup does not have")
        }
    }

    /// The operator may restore in order to undo a change, so newer objects are only set aside.
    private func keepCustomers(
        of present: RocksQueue, in restored: RocksQueue, _ report: inout RestoreReport
    ) throws {
        try wait { try await UsageService.keepCounts(of: present, in: restored) }
        try wait { try await WebhookService.keepEvents(of: present, in: restored) }
        let count = try wait { try await CustomerService.keepReplaced(of: present, in: restored) }
        guard count > 0 else { return }
        report.lines.append(
            "the backup lacks changes of \(Wording.count(count, "customer object")); unless another member has them, "
                + "`chappe customers export --replaced` prints them after the start")
    }

    private func keepSuppressions(
        of present: RocksQueue, in restored: RocksQueue, _ report: inout RestoreReport
    ) throws {
        progress.show("comparing the suppression lists …")
        let count = try wait { try await BounceService.keepSuppressions(of: present, in: restored) }
        if count > 0 { report.lines.append("kept \(Wording.count(count, "newer suppression"))") }
    }

    static func isDamage(_ error: any Error) -> Bool {
        // The store also calls a file damaged that this process cannot open.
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

    private func wait<Value: Sendable>(for work: @escaping @Sendable () async throws -> Value) throws -> Value
    {
        try Blocking<Result<Value, any Error>>.run {
            do { return .success(try await work()) } catch { return .failure(error) }
        }.get()
    }
}
