/// Compares a list's share of hits with its own past.
struct HitRate {
    static let windowAnswers = 200
    /// A rise by this share within one window is a fault.
    static let jump = 0.5
    /// A run of misses is a fault once the usual share predicts this many hits in it.
    static let missingHitsMost = 50.0
    /// The weight of the newest window in the usual share.
    private static let adaptation = 0.1

    private(set) var fault: ListFault?
    private var usual: Double?
    private var window = (answers: 0, hits: 0)
    private var missingHits = 0.0

    mutating func count(isHit: Bool) {
        missingHits = isHit ? 0 : missingHits + (usual ?? 0)
        window = (window.answers + 1, window.hits + (isHit ? 1 : 0))
        if window.answers == Self.windowAnswers { endWindow() }
        if missingHits >= Self.missingHitsMost {
            fault = .hitsStopped
        } else if fault == .hitsStopped {
            fault = nil
        }
    }

    private mutating func endWindow() {
        let share = Double(window.hits) / Double(window.answers)
        let before = usual ?? share
        window = (0, 0)
        let isSuddenlyAll = share == 1 && before < 0.9
        fault = share > before + Self.jump || isSuddenlyAll ? .hitRateJumped : nil
        // A lasting change becomes usual, unless it is to "everybody" or "nobody".
        if usual == nil || share > 0 && share < 1 { usual = before + Self.adaptation * (share - before) }
    }
}
