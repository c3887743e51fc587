import BlockLists

extension ListClient {
    /// Entries of lower weight, such as "bulk mail", are no reason to give up an address.
    static let weightLeast = 1.0
    static let concurrentLookupsMost = 16

    /// Tests the list, and looks the subjects up if it is healthy.
    func answers(for subjects: [ListSubject]) async -> Result<ListWatch.Answers, ListFault> {
        if let fault = await test() { return .failure(fault) }
        return await withTaskGroup(of: (ListSubject, Result<ListWatch.Entry?, ListFault>).self) { group in
            var rest = subjects[...]
            func startNext() {
                guard let subject = rest.popFirst() else { return }
                group.addTask { (subject, await self.entry(for: subject)) }
            }
            for _ in 0..<Self.concurrentLookupsMost { startNext() }
            var answers = ListWatch.Answers()
            while let (subject, result) = await group.next() {
                switch result {
                case .success(let entry): answers.updateValue(entry, forKey: subject)
                case .failure(.noAnswer): break
                case .failure(let fault): return .failure(fault)
                }
                if !Task.isCancelled { startNext() }
            }
            return answers.isEmpty && !subjects.isEmpty ? .failure(.noAnswer) : .success(answers)
        }
    }

    private func entry(for subject: ListSubject) async -> Result<ListWatch.Entry?, ListFault> {
        let listings: [Listing]
        do { listings = try await control(subject) } catch { return .failure(error) }
        guard let worst = listings.max(by: { $0.weight < $1.weight }), worst.weight >= Self.weightLeast else {
            return .success(nil)
        }
        let text = await explanation(of: subject) ?? worst.meaning
        return .success(ListWatch.Entry(points: Int(worst.weight * 10), text: text))
    }
}
