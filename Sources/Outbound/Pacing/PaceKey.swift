package import MailValues

/// The mail that shares one set of limits.
package struct PaceKey: Sendable, Hashable {
    package enum Origin: Sendable, Hashable, LosslessStringConvertible {
        /// The node's standard addresses, for mail without a pool.
        case standard
        case address(IPAddress)
        case tenant(String)
        /// A sender's domain or a mailing that a reply has blamed, in words. Only rules limit it.
        case blamed(String)

        package init?(_ description: String) {
            if description == "standard" {
                self = .standard
            } else if description.hasPrefix("tenant ") {
                self = .tenant(String(description.dropFirst(7)))
            } else if description.hasPrefix("the ") {
                self = .blamed(description)
            } else if let address = IPAddress(description) {
                self = .address(address)
            } else {
                return nil
            }
        }

        package var description: String {
            switch self {
            case .standard: "standard"
            case .address(let address): address.description
            case .tenant(let name): "tenant \(name)"
            case .blamed(let words): words
            }
        }

        package var isBlamed: Bool { if case .blamed = self { true } else { false } }
    }

    package let origin: Origin
    package let provider: String
    /// The operator has named the host in a route.
    package let isRoute: Bool

    package init(_ origin: Origin, provider: String, isRoute: Bool = false) {
        self.origin = origin
        self.provider = provider
        self.isRoute = isRoute
    }

    /// For texts: `from 192.0.2.1 to google`.
    package var phrase: String {
        origin == .standard ? "to \(provider)" : "from \(origin) to \(provider)"
    }
}

/// Why mail cannot go now.
package struct PaceWait: Sendable, Equatable {
    package enum Cause: Sendable, Equatable {
        case rate(Rate)
        case connectionRate(Rate)
        case warmUp(Rate, day: Int)
        case pause
        /// Other members have all shares of the limits.
        case share(holders: [String])
        /// etcd has not granted a token yet.
        case grant
    }

    package var until: Timestamp
    package var cause: Cause
    /// The rule that set the limit.
    package var rule: String?

    package func text(for key: PaceKey) -> String {
        let limit =
            switch cause {
            case .rate(let rate): "the limit of \(rate) messages"
            case .connectionRate(let rate): "the limit of \(rate) connections"
            case .warmUp(let rate, let day): "the warm-up limit of \(rate) messages (day \(day))"
            case .pause: "the pause"
            case .share: "a member with a share of the limits"
            case .grant: "etcd to grant a part of the rate"
            }
        if case .share(let holders) = cause, !holders.isEmpty {
            return "\(limit) \(key.phrase) (\(holders.joined(separator: ", ")))"
        }
        return "\(limit) \(key.phrase)" + (rule.map { ", set by the rule \($0)" } ?? "")
    }

    /// If false, `until` is only the time to look again.
    var hasKnownEnd: Bool {
        switch cause {
        case .rate, .connectionRate, .warmUp, .pause: true
        case .share, .grant: false
        }
    }
}

extension PaceKey {
    var storedName: [UInt8] { Array("\(isRoute ? "route" : "mx")\n\(provider)\n\(origin)".utf8) }

    init?(storedName: ArraySlice<UInt8>) {
        let parts = storedName.split(separator: 0x0A).map { String(decoding: $0, as: UTF8.self) }
        guard parts.count == 3, let origin = Origin(parts[2]) else { return nil }
        self.init(origin, provider: parts[1], isRoute: parts[0] == "route")
    }
}
