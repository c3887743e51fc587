import MailValues
import RoutingPolicy

extension ConfigurationReader {
    /// Names an `inside` listener that would refuse everybody, because no client has a right to send. Once the file has no
    /// errors: some of them say the same.
    func judgeRights(of listener: ListenerConfiguration, _ section: Section, _ relay: RelaySettings) {
        let hasRights =
            !relay.networks.isEmpty || !relay.sharedNetworks.isEmpty || !relay.certificateFingerprints.isEmpty
            || !relay.certificateNames.isEmpty || listener.offersAuthentication
        guard listener.kind == .inside, !hasRights, !problems.hasErrors else { return }
        problems.warning(
            at: section.place,
            "the listener `\(listener.name)` refuses all mail, also from cron and other programs on this machine, because "
                + "`relay.networks` is empty; write there: [127.0.0.1, \"::1\"]")
    }
}
