/// Ten seconds after the network is whole and nothing more is done, everybody knows all that was said until then.
struct NoFactIsMissing: Promise {
    static let name = "no fact is missing"
    private static let patience: Int64 = 10_000_000

    /// The step after which all was found to be known.
    private var settledAfter: Int64 = -1

    mutating func see(_ sight: Sight, in world: World) -> String? {
        guard !world.news.isEmpty, world.isWhole else { return nil }
        switch sight {
        case .look:
            guard settledAfter != world.lastStep else { return nil }
            let isLate = world.now - world.lastStep > Self.patience
            let lack = world.firstProblem { world.missing(at: $0, saidBefore: world.lastStep) }
            if lack == nil {
                settledAfter = world.lastStep
                if world.figures.healedAt == world.lastStep, world.lastStep > 0 {
                    world.figures.factsAgreed.append((world.now - world.lastStep) / 1_000)
                }
            }
            return isLate ? lack : nil
        case .end: return world.firstProblem { world.missing(at: $0, saidBefore: world.now) }
        case .changed, .started, .storeIsOld, .stoppedAsClone, .evicted, .step: return nil
        }
    }
}
