import MailValues

/// Where the node serves the admin API and its metrics.
package struct AdminConfiguration: Sendable, Equatable {
    package var socket = "/run/chappe/admin.sock"
    package var group = "chappe"
    package var metrics: SocketEndpoint?
    package var web = WebConfiguration()
    package init() {}

    func needsRestart(since old: Self) -> Bool {
        (socket, group, metrics) != (old.socket, old.group, old.metrics) || web.needsRestart(since: old.web)
    }

    static var settings: SettingTable<Self> {
        SettingTable<Self> {
            Setting("socket", \.socket, .path, "Unix socket that the `chappe` command connects to")
            Setting("group", \.group, .shortName, "group that may use the socket; `user` must be a member")
            Setting(
                "metrics", \.metrics, SettingKind.endpoint().or("none"),
                "address of /metrics, /healthz/live and /healthz/ready, such as 127.0.0.1:9125")
            Setting<Self>(step: { $1.checkMetrics($0) })
            Setting(
                "web", section: \.web, WebConfiguration.settings,
                "The web page; see runbooks/web.md. A reload applies all changes except those of `address` and `tls`."
            )
        }
    }

    private func checkMetrics(_ section: Section) {
        guard let address = metrics?.address else { return }
        if address.isUnspecified {
            section.warning(
                "metrics", "is open on all addresses of this host; use an internal address, or a firewall")
        }
        section.reader.checkAddress(address, "metrics", section)
    }
}
