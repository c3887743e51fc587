import MessageAnalysis

/// Sends the attachments of one message to a worker process, in pieces. It blocks its thread.
final class Inspection {
    typealias Start = (_ deadline: ContinuousClock.Instant) throws(InspectionFailure) -> WorkerProcess

    struct Job: Sendable {
        let number: Int
        let view: MessageView
        let parts: PartChoice
        let timeout: Duration
        let outcomes: AsyncStream<(Int, FileInspector.Outcome)>.Continuation
    }

    private static let pieceOctets = 64 * 1024

    let job: Job
    private let start: Start
    private var process: WorkerProcess?
    private var time: InspectionTime
    private var pending: Set<Int>
    private var piece: [UInt8] = []
    private var sentOctets = 0

    init(_ job: Job, process: WorkerProcess?, start: @escaping Start) {
        (self.job, self.process, self.start, pending) = (job, process, start, job.parts.all)
        time = InspectionTime(job.timeout, from: .now)
    }

    /// Returns the process if it can be used again.
    func run() -> WorkerProcess? {
        for index in pending where job.view.parts[index].sizeOctets > FileLimits.fileOctetsLargest {
            end(index, .failure(.tooLarge))
        }
        // Pictures come last, so that they cannot use up the time in which a program would be found.
        for parts in [job.parts.containers, job.parts.pictures] where .now < time.deadline {
            read(parts.intersection(pending))
        }
        return process
    }

    private func read(_ parts: Set<Int>) {
        job.view.readParts(parts) { [self] index, octets in
            guard pending.contains(index) else { return }
            do throws(InspectionFailure) { try take(octets, of: index) } catch {
                // The next file gets a new process, so that one crash hides nothing else.
                process = nil
                end(index, .failure(error))
            }
        }
        for index in parts.intersection(pending) {
            process = nil
            end(index, .failure(.unreadable))
        }
    }

    private func take(_ octets: UnsafeRawBufferPointer, of index: Int) throws(InspectionFailure) {
        piece += octets
        let isLast = sentOctets + piece.count >= job.view.parts[index].sizeOctets
        guard isLast || piece.count >= Self.pieceOctets else { return }
        guard .now < time.deadline else { throw .timedOut }
        if sentOctets == 0, process?.acceptsFile() != true { process = try start(time.deadline) }
        guard let process else { throw .crashed }
        let channel = process.channel(until: time.deadline)
        if sentOctets == 0 {
            let part = job.view.parts[index]
            let peers = job.parts.pictures.contains(index) ? job.parts.pictures : job.parts.containers
            try channel.send(number: peers.count)
            try channel.send(number: job.parts.readsCodes ? 1 : 0)
            try channel.send(frame: Array((part.fileName ?? "").utf8.suffix(FileEntry.nameOctetsLongest)))
            try channel.send(number: part.sizeOctets)
        }
        try channel.send(piece)
        sentOctets += piece.count
        piece.removeAll(keepingCapacity: true)
        guard isLast else { return }
        try process.awaitReply(within: &time)
        let reply = try process.channel(until: time.deadline).receiveFrame(
            limit: FileLimits.replyOctetsLongest)
        guard let report = FileReport(decoding: reply) else { throw .crashed }
        end(index, .success(report))
    }

    private func end(_ index: Int, _ outcome: FileInspector.Outcome) {
        pending.remove(index)
        (piece, sentOctets) = ([], 0)
        job.outcomes.yield((index, outcome))
    }
}
