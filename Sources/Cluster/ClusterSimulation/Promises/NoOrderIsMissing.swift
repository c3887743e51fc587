/// Whatever some hide: half a minute after the network is whole and nothing more is done, everybody has all orders.
struct NoOrderIsMissing: Promise {
    static let name = "no order is missing"
    private static let patience: Int64 = 30_000_000

    /// The step after which all were found to be known.
    private var settledAfter: Int64 = -1

    mutating func see(_ sight: Sight, in world: World) -> String? {
        guard !world.orders.isEmpty, world.isWhole else { return nil }
        switch sight {
        case .look, .end:
            guard settledAfter != world.lastStep else { return nil }
            let lack = world.firstProblem(world.missingOrder)
            if lack == nil {
                settledAfter = world.lastStep
                if world.figures.healedAt == world.lastStep, world.lastStep > 0 {
                    world.figures.ordersAgreed.append((world.now - world.lastStep) / 1_000)
                }
            }
            return world.now - world.lastStep > Self.patience ? lack : nil
        case .changed, .started, .storeIsOld, .stoppedAsClone, .evicted, .step: return nil
        }
    }
}
