extension Cluster {
    /// Returns when a message with each subject is queued and has a copy. The sink must be silent, and the queues empty.
    func queueCopied(_ subjects: [String], at node: NodeProcess) throws {
        for subject in subjects { try node.deliver("Subject: \(subject)\r\n\r\n") }
        try awaitCopies(subjects.count)
    }

    /// It counts the whole cluster's mail, because the holders take over from a slow owner.
    func awaitCopies(_ count: Int) throws {
        try nodes[0].wait(
            until: "doctor",
            prints: " \(count == 1 ? "1 message has" : "\(count) messages have") one owner and a living copy")
    }

    /// Returns when this many messages have arrived, and the members are healthy and have neither mail nor copies.
    func awaitEmptyQueues(arrived count: Int, at members: [NodeProcess]? = nil) throws {
        try sink.wait(for: count)
        for node in members ?? nodes {
            try Waiting.until("it is healthy and empty: \(node.get("status"))\n\(node.log.text)") {
                try node.get("metrics").contains("\nchappe_copies_held 0\n")
                    && node.chappe("status").code == 0
                    && node.chappe("queue", "ls", "-q").output.isEmpty
            }
        }
    }
}
