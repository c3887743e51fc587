internal import Cryptography
internal import MailValues
internal import SMTPProtocol
internal import Synchronization

/// PLAIN and LOGIN: the password itself comes, and is digested away from the event loop.
extension Authenticator {
    /// Beyond the limits, a refusal takes longer than the check of a password.
    static let refusalTime = Duration.milliseconds(250)
    /// Dovecot answers a wrong password after two seconds or a little more.
    static let refusalTimeWithSource = Duration.seconds(3)

    /// The answer, or nil if it comes later.
    func check(
        _ message: PlainMessage, _ session: inout AuthenticationSession, _ facts: ConnectionFacts,
        _ now: Timestamp, _ later: Later
    ) -> Answer? {
        let name = accounts.name(message.name)
        var counted = name
        if let source, let name, !accounts.contains(name) {
            session.external = ExternalLogin(source)
            // The domain in DOMAIN\name is not checked, so each new one would bring new guesses.
            counted = name.text.split(separator: "\\").last.flatMap { PreparedName($0) }
        }
        let (attempt, login) = (
            FailureLimiter.Attempt(from: facts.client, helloName: session.helloName, account: counted),
            session.external
        )
        return withUniformRefusal(of: attempt, now, later) {
            check(message, of: name, login, attempt, facts, now, $0)
        }
    }

    /// Beyond the limits, only the passwords of known accounts are checked. Neither a refusal nor its time must show which they are.
    func withUniformRefusal(
        of attempt: FailureLimiter.Attempt, _ now: Timestamp, _ later: Later, _ check: (Later) -> Answer?
    ) -> Answer? {
        let delay: Duration? = memory.withLock {
            $0.failures.isWithinLimits(attempt, now: now)
                ? nil : $0.failures.delay(ofRefusal: attempt, now: now)
        }
        guard let delay else { return check(later) }
        let timer = workers.timer(
            for: max(delay, source == nil ? Self.refusalTime : Self.refusalTimeWithSource))
        @Sendable func uniform(_ answer: Answer) -> Answer? {
            guard case .refuse = answer else {
                timer?.cancel()
                memory.withLock { $0.failures.refund(refusal: attempt) }
                return answer
            }
            guard let timer else { return AuthenticationReplies.tooManyFailures }
            Task {
                await timer.value
                later.lane.run { later.reply(AuthenticationReplies.tooManyFailures) }
            }
            return nil
        }
        return check(Later(lane: later.lane) { if let answer = uniform($0) { later.reply(answer) } }).flatMap(
            uniform)
    }

    private func check(
        _ message: PlainMessage, of name: PreparedName?, _ login: ExternalLogin?,
        _ attempt: FailureLimiter.Attempt,
        _ facts: ConnectionFacts, _ now: Timestamp, _ later: Later
    ) -> Answer? {
        guard let name, let password = OpaqueString(message.password),
            // RFC 4616 §2: nobody here acts for somebody else.
            message.authorization.isEmpty || accounts.name(message.authorization) == name
        else {
            let isBorne = memory.withLock { $0.failures.charge(attempt, now: now) != nil }
            return isBorne ? AuthenticationReplies.wrong : AuthenticationReplies.tooManyFailures
        }
        if let login { return check(name, message.password, login, attempt, facts, now, later) }
        let directory = accounts.directory
        let imported = directory?.importedPassword(of: name)
        let verifier = imported?.verifier ?? verifier(for: name)
        let (known, key) = recall(name, password, verifier, attempt, now)
        let charge: [FailureLimiter.Counter]
        switch known {
        case .right: return .authenticated(account: name.text)
        case .wrong: return AuthenticationReplies.wrong
        case .refused: return AuthenticationReplies.tooManyFailures
        case .unknown(let counters): charge = counters
        }
        let isTaken = workers.submit { [self] in
            let isRight =
                imported.flatMap {
                    directory?.accepts(message.password, of: name, $0.hash, salt: verifier.salt)
                } ?? verifier.accepts(password: password.octets)
            settle(key, attempt, charge, isRight: isRight, now)
            let answer = isRight ? Answer.authenticated(account: name.text) : AuthenticationReplies.wrong
            later.lane.run { later.reply(answer) }
        }
        guard !isTaken else { return nil }
        memory.withLock { $0.failures.refund(charge) }
        return AuthenticationReplies.busy
    }

    private enum Recollection {
        case right, wrong, refused
        case unknown(charge: [FailureLimiter.Counter])
    }

    /// What is known already. If nothing is, the failure is charged: see `FailureLimiter`.
    private func recall(
        _ name: PreparedName, _ password: OpaqueString, _ verifier: ScramVerifier,
        _ attempt: FailureLimiter.Attempt,
        _ now: Timestamp
    ) -> (Recollection, PasswordMemory.Key) {
        memory.withLock { memory in
            let key = memory.passwords.key(name, password, verifier)
            if let isRight = memory.passwords.isRight(key, now: now) {
                guard isRight else { return (.wrong, key) }
                // A client that has guessed too often must not learn that this guess is right.
                guard memory.failures.bears(attempt, now: now) else { return (.refused, key) }
                memory.failures.succeeded(attempt, now: now)
                return (.right, key)
            }
            return (memory.failures.charge(attempt, now: now).map(Recollection.unknown) ?? .refused, key)
        }
    }

    private func settle(
        _ key: PasswordMemory.Key, _ attempt: FailureLimiter.Attempt, _ charge: [FailureLimiter.Counter],
        isRight: Bool, _ now: Timestamp
    ) {
        memory.withLock { memory in
            memory.passwords.remember(key, isRight: isRight, now: now)
            guard isRight else { return }
            memory.failures.refund(charge)
            memory.failures.succeeded(attempt, now: now)
        }
    }
}
