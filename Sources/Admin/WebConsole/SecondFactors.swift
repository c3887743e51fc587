import Cryptography
import MailValues

/// Checks one-time codes. They have their own limit on failures, because the password was right each time.
struct SecondFactors {
    private struct History {
        let secret: TOTPSecret
        var lastStep = Int64.min
        var failures = 0
        var lockedUntil = Timestamp(seconds: 0)
    }

    static let failuresBeforeLock = 5
    /// Each further failure doubles it.
    static let lockFirst = Duration.seconds(60)
    static let lockLongest = Duration.seconds(3600)

    private var byAccount: [String: History] = [:]

    /// Nil if the code is right.
    mutating func refusal(
        of code: String, _ account: String, _ secret: TOTPSecret, now: Timestamp
    ) -> LoginRefusal? {
        guard !code.isEmpty else { return .needsCode }
        var history = byAccount[account].flatMap { $0.secret == secret ? $0 : nil } ?? History(secret: secret)
        defer { byAccount[account] = history }
        guard history.lockedUntil <= now else { return .limited }
        // RFC 6238 §5.2: a code works once.
        if let step = secret.step(of: code, now: now), step > history.lastStep {
            (history.lastStep, history.failures) = (step, 0)
            return nil
        }
        history.failures += 1
        let doublings = history.failures - Self.failuresBeforeLock
        if doublings >= 0 {
            history.lockedUntil = now + min(Self.lockFirst * (1 << min(doublings, 16)), Self.lockLongest)
        }
        return .wrongCode
    }
}
