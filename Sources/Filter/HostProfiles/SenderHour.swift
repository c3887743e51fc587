/// All that the rules know about one sender's last hour.
package struct SenderHour: Sendable {
    package var activity = Activity()
    package var evidence: [Evidence] = []
    /// The most messages or recipients that this node may not have counted. They are part of the whole of each share.
    package var missed = 0
    /// The recipients of the hour before. Their bounces may be in `activity`.
    package var earlierRecipients = 0
    package var usual: Habits.Peak?
    /// `usual` comes from enough days to be a habit.
    package var hasHabits = false
    /// The operator has announced a mailing. Only clear abuse counts then.
    package var isLifted = false

    package init() {}
}
