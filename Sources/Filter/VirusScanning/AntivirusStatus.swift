package import AdminProtocol
import ClusterInterface
import FilterValues
import MailValues
import VirusProtocols

/// The answer to `GET av`.
package struct AntivirusStatus: Codable, Sendable {
    package struct Member: Codable, Sendable {
        package var name = ""
        package var servers: [Server] = []
        package var problems: [NodeStatus.Problem] = []
    }

    package struct Server: Codable, Sendable {
        package var engine: String
        package var mode: String
        package var address: String
        /// `ok`, `stale`, `failing`, `down`, or `unknown` before the first health check.
        package var state: String
        package var version: String?
        package var versionSince: Moment?
        package var database: String?
        package var databaseDate: Moment?
        package var scans: Int
        package var failedScans: Int
    }

    package var schema = AdminAPI.schema
    package var members: [Member]
    package var ignored: [String]
}

/// The answer to `POST av/update`. The member that downloaded comes first.
package struct AntivirusUpdate: Codable, Sendable {
    package struct Member: Codable, Sendable {
        package var name: String
        package var isUpdated: Bool
        package var detail: String
    }

    package var schema = AdminAPI.schema
    package var members: [Member]
}

extension ScannerServer {
    var status: AntivirusStatus.Server {
        let health = health
        let state =
            if health.failure != nil { "down" } else if recentFailure != nil { "failing" } else if isStale {
                "stale"
            } else { health.info == nil ? "unknown" : "ok" }
        return AntivirusStatus.Server(
            engine: settings.name, mode: settings.mode.rawValue, address: address.description, state: state,
            version: health.info?.product, versionSince: health.history.product.map { Moment($0.since) },
            database: health.info?.database, databaseDate: health.databaseDate.map { Moment($0) },
            scans: health.scans, failedScans: health.failedScans)
    }

    var problems: [NodeStatus.Problem] {
        let health = health
        var problems: [NodeStatus.Problem] = []
        func add(_ what: String, _ advice: String) {
            problems.append(
                .init(.degraded, "virus scanner \(settings.name) at \(address): \(what)", advice: advice))
        }
        if let failure = recentFailure, health.failure != nil || failure.kind == .unreachable {
            add(failure.description, "check that the scanner runs and that the node's user may connect to it")
        } else if let failure = recentFailure {
            add(
                "the last scan failed: \(failure)",
                "see the scanner's log; if it is slow, raise the engine's `timeout`")
        }
        if isStale, let date = health.databaseDate {
            add(
                "the database is stale, unchanged since \(Moment(date))",
                "check the scanner's updater, or run: chappe av update")
        }
        if let info = health.info, info.product == nil, !address.isICAP, settings.staleAfter != nil {
            add(
                "clamd does not report the age of its database",
                "set `EnableVersionCommand yes` in clamd.conf")
        }
        guard let product = health.history.product else { return problems }
        if !address.isICAP, health.info?.isClamAV(olderThan: settings.minimumVersion) == true {
            add(
                "\(product.name) is older than \(settings.minimumVersion)",
                "upgrade it: old versions get no signatures")
        } else if isOlder(product.since, than: settings.upgradeAfter) {
            add(
                "\(product.name) is in use since \(Moment(product.since))",
                "upgrade it, or raise `upgrade-after`")
        }
        return problems
    }
}

extension VirusEngine {
    private var running: [ScannerServer] { servers.filter { $0.health.failure == nil } }

    /// What happens to mail, if all servers are down or stale.
    var outageAction: FilterAction? {
        let running = running
        guard settings.mode == .on, running.allSatisfy(\.isStale) else { return nil }
        return running.isEmpty ? settings.onFailure : settings.onStale
    }

    var outage: NodeStatus.Problem? {
        guard let action = outageAction, running.isEmpty || action != .accept else { return nil }
        let effect =
            action == .accept
            ? "accepts mail without this scan"
            : action == .hold ? "holds all new mail" : "defers all new mail"
        return NodeStatus.Problem(
            action == .accept ? .degraded : .critical,
            "virus scanner \(settings.name) has no usable server, so the node \(effect)",
            advice: "repair it, or change the engine's `\(running.isEmpty ? "on-failure" : "on-stale")`")
    }
}
