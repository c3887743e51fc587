import ClusterInterface
import ClusterSharing
import Figures
import HostSystem
import MailValues
import QueueEngine
import Services

/// A member fetches what it has missed in two steps: the checksums of the periods, and the groups of sheets that differ.
extension FigureService {
    private static let (compareCall, readCall, adoptCall) = (
        "figures/compare", "figures/read", "figures/adopt"
    )
    /// So that their checksums fit into a call, whatever a wrong clock has added.
    private static let periodsMost = 1000
    private static let timeout = Duration.seconds(15)
    private static let handOverTimeout = Duration.seconds(30)

    func answerCalls() {
        // The request has one checksum for each period. The answer has the summaries with other checksums.
        answer(Self.compareCall) { service, request, _ in
            await service.store()
            let theirs = Set(request.words)
            let differing = service.sheets.summaries.filter { !theirs.contains($1.checksum) }
            return differing.sorted { $0.key > $1.key }.prefix(Self.periodsMost).flatMap {
                $0.octets + $1.octets
            }
        }
        // The request is a period, a group and the last key that the caller has. The answer has the next sheets.
        answer(Self.readCall) { service, request, _ in
            let rest = request.dropFirst(Period.sizeOctets)
            guard let period = Period(octets: request), let group = rest.first else { return [] }
            var batch: [UInt8] = []
            try service.sheets.scan(SheetKey.prefix(period, group: Int(group))) { key, sheet in
                guard rest.dropFirst().lexicographicallyPrecedes(key.octets) else { return true }
                guard batch.isEmpty || batch.count + sheet.count < Broadcast.batchOctets else { return false }
                SheetBatch.append(key, sheet, to: &batch)
                return true
            }
            return batch
        }
        answer(Self.adoptCall) { service, _, caller in
            try await service.fetch(from: caller)
            return []
        }
    }

    private func answer(
        _ name: String,
        with body: @escaping @Sendable (FigureService, [UInt8], NodeID) async throws -> [UInt8]
    ) {
        context.cluster.answer(name) { [weak self] request, caller async throws(CallFailure) in
            guard let self else { throw CallFailure("the node is stopping") }
            do {
                return try await withTaskExecutorPreference(DiskExecutor.shared) {
                    try await body(self, request, caller.id)
                }
            } catch { throw CallFailure("\(error)") }
        }
    }

    /// Lets the living members fetch and store what they lack.
    package func handOver() async {
        _ = await context.cluster.call(
            Self.adoptCall, onEach: context.cluster.livingOthers, [], timeout: Self.handOverTimeout)
    }

    func fetch(from member: NodeID) async throws {
        if let failure = await store() { throw failure }
        let own = await withTaskExecutorPreference(DiskExecutor.shared) { sheets.summaries }
        var rest = try await context.cluster.call(
            Self.compareCall, on: member, [UInt8](words: own.values.map(\.checksum)), timeout: Self.timeout)[
                ...]
        let size = Period.sizeOctets + SheetStore.Summary().octets.count
        while let period = Period(octets: rest),
            let theirs = SheetStore.Summary(octets: Array(rest.prefix(size).dropFirst(Period.sizeOctets)))
        {
            rest = rest.dropFirst(size)
            guard sheets.keeps(period, now: context.clock()) else { continue }
            for (group, checksum) in theirs.checksums.enumerated()
            where checksum != 0 && checksum != own[period]?.checksums[group] {
                try await fetch(group, of: period, from: member)
            }
        }
    }

    private func fetch(_ group: Int, of period: Period, from member: NodeID) async throws {
        var cursor: [UInt8] = []
        while !Task.isCancelled {
            let batch = try await context.cluster.call(
                Self.readCall, on: member, period.octets + [UInt8(group)] + cursor, timeout: Self.timeout)
            guard let last = receive(batch[...])?.octets, cursor.lexicographicallyPrecedes(last) else {
                return
            }
            if let failure = await store() { throw failure }
            cursor = last
        }
    }
}
