import QueueEngine

extension RetrySchedule {
    /// `delivery.retry`
    static var settings: SettingTable<Self> {
        let wait = SettingKind.duration(from: "1s", to: "1d")
        let age = SettingKind.duration(from: "1m", to: "30d")
        return SettingTable<Self> {
            Setting(
                "first", \.retryDelayFirst, wait,
                "wait after the first failed attempt; doubles after each further one")
            Setting("longest", \.retryDelayLongest, wait, "longest wait between attempts")
            Setting(
                "jitter", \.jitter, .fraction(0...0.5), "each wait varies randomly by up to this fraction")
            Setting("lifetime", \.lifetime, age, "time in the queue after which a message is bounced")
            Setting(
                "lifetime-of-reports", \.lifetimeOfReports, age,
                "time after which the node stops trying to deliver a bounce")
            Setting(
                "delay-notice", \.delayNotice, age.or("never"),
                "time after which the sender gets a delay warning, or never")
            Setting<Self>(step: { $1.check($0) })
        }
    }

    private func check(_ section: Section) {
        if retryDelayFirst > retryDelayLongest {
            section.error("first", "is longer than `delivery.retry.longest`; shorten it, or raise `longest`")
        }
        if let delayNotice, delayNotice >= lifetime {
            section.warning(
                "delay-notice",
                "is not shorter than `lifetime`, so no delay notice is ever sent; shorten it, or write `never`"
            )
        }
    }
}
