import MailValues

extension PostfixImport {
    /// A parameter with a number, and the range that Chappe's setting allows.
    private struct Number {
        enum Unit { case count, octets, time(secondsIfBare: Int) }

        let parameter: String
        let key: String
        let unit: Unit
        let range: ClosedRange<Int>
        /// The setting's value if the parameter is 0, which means "no limit" for most. Nil: the end of the range.
        var zero: String?

        init(_ parameter: String, _ key: String, _ unit: Unit, _ range: ClosedRange<Int>, zero: String? = nil)
        {
            self.parameter = parameter
            self.key = key
            self.unit = unit
            self.range = range
            self.zero = zero
        }
    }

    private static let day = 86_400

    func limits() -> [YAMLEntry] {
        let seconds = Number.Unit.time(secondsIfBare: 1)
        return settings(
            in: "limits", always: ["message_size_limit"],
            [
                Number("message_size_limit", "message-size", .octets, 65_536...1 << 31),
                Number("header_size_limit", "header-size", .octets, 16_384...262_144),
                Number("smtpd_recipient_limit", "recipients", .count, 100...100_000),
                Number("hopcount_limit", "hops", .count, 20...1000),
                Number("smtpd_hard_error_limit", "errors", .count, 1...10_000),
                Number("smtpd_junk_command_limit", "junk-commands", .count, 1...100_000),
                Number("smtpd_timeout", "command-timeout", seconds, 1...Self.day),
                Number("smtpd_starttls_timeout", "handshake-timeout", seconds, 1...Self.day),
            ])
    }

    func delivery(hostname: String) -> [YAMLEntry] {
        var entries: [YAMLEntry] = []
        if parameters.isSet("smtp_helo_name") {
            let name = parameters["smtp_helo_name"].domainName
            if let name, name != hostname { entries.append(YAMLEntry("hello-name", name)) }
            report(
                "smtp_helo_name", name == nil ? .notTaken : .taken,
                name.map { "delivery.hello-name: \($0)" } ?? "it is not a domain name")
        }
        for (name, key, isV4) in [
            ("smtp_bind_address", "source-v4", true), ("smtp_bind_address6", "source-v6", false),
        ] where !parameters[name].isEmpty {
            guard let address = IPAddress(parameters[name].filter { $0 != "[" && $0 != "]" }),
                address.isV4 == isV4
            else {
                report(name, .notTaken, "it is not an \(isV4 ? "IPv4" : "IPv6") address")
                continue
            }
            entries.append(YAMLEntry(key, address.description))
            report(name, .taken, "delivery.\(key): \(address)")
        }
        let protocols = Set(parameters.words("inet_protocols").map { $0.lowercased() })
        let first = parameters["smtp_address_preference"] == "ipv6" ? "v6-first" : "v4-first"
        let families = protocols == ["ipv4"] ? "v4-only" : protocols == ["ipv6"] ? "v6-only" : first
        if families != "v4-first" { entries.append(YAMLEntry("address-families", families)) }
        report(
            ifSet: "inet_protocols", "smtp_address_preference", as: .taken,
            "delivery.address-families: \(families)")
        if parameters.isSet("smtp_tcp_port"), let port = parameters["smtp_tcp_port"].port {
            entries.append(YAMLEntry("port", "\(port)"))
            report("smtp_tcp_port", .taken, "delivery.port: \(port)")
        }
        entries += settings(
            in: "delivery",
            [Number("smtp_connect_timeout", "connect-timeout", .time(secondsIfBare: 1), 1...300)])
        return entries + [YAMLEntry("retry", retry()), YAMLEntry("concurrency", concurrency())]
    }

    private func retry() -> [YAMLEntry] {
        let (seconds, days) = (Number.Unit.time(secondsIfBare: 1), Number.Unit.time(secondsIfBare: Self.day))
        let waits = ["minimal_backoff_time", "maximal_backoff_time"]
        // Chappe refuses a first wait that is longer than the longest.
        let longest = min(max(Self.value(parameters[waits[1]], seconds) ?? 3600, 1), Self.day)
        return settings(
            in: "delivery.retry", always: waits.contains(where: parameters.isSet) ? waits : [],
            [
                Number(waits[0], "first", seconds, 1...longest),
                Number(waits[1], "longest", seconds, 1...Self.day),
                Number("maximal_queue_lifetime", "lifetime", days, 60...30 * Self.day),
                Number("bounce_queue_lifetime", "lifetime-of-reports", days, 60...30 * Self.day),
                Number(
                    "delay_warning_time", "delay-notice", .time(secondsIfBare: 3600), 60...30 * Self.day,
                    zero: "never"),
            ])
    }

    private func concurrency() -> [YAMLEntry] {
        func choose(_ suffix: String) -> String {
            parameters.isSet("smtp_" + suffix) ? "smtp_" + suffix : "default_" + suffix
        }
        let limit = choose("destination_concurrency_limit")
        return settings(
            in: "delivery.concurrency",
            [
                Number(limit, "per-site", .count, 1...100_000),
                Number(limit, "per-route", .count, 1...100_000),
                Number(
                    choose("destination_recipient_limit"), "recipients-per-transaction", .count, 1...10_000),
                Number(
                    "smtp_connection_reuse_count_limit", "messages-per-connection", .count, 1...1_000_000,
                    zero: "0"),
                Number("smtp_connection_cache_time_limit", "idle-reuse", .time(secondsIfBare: 1), 0...300),
            ])
    }

    private func settings(in section: String, always: [String] = [], _ numbers: [Number]) -> [YAMLEntry] {
        numbers.filter { parameters.isSet($0.parameter) || always.contains($0.parameter) }.compactMap {
            number in
            guard let value = Self.value(parameters[number.parameter], number.unit) else {
                report(
                    number.parameter, .notTaken, "it is not a plain number with a unit that Postfix accepts")
                return nil
            }
            var allowed = min(max(value, number.range.lowerBound), number.range.upperBound)
            var text: String
            if case .time = number.unit {
                text = String(seconds: allowed)
            } else {
                if value == 0 { allowed = number.range.upperBound }
                text = "\(allowed)"
                if case .octets = number.unit { text += "B" }
            }
            if value == 0, let zero = number.zero { (text, allowed) = (zero, 0) }
            let remark =
                allowed != value
                ? ", the nearest value that Chappe allows"
                : parameters.isSet(number.parameter) ? "" : ", Postfix's default"
            report(
                number.parameter, allowed == value ? .taken : .changed,
                "\(section).\(number.key): \(text)\(remark)")
            return YAMLEntry(number.key, text)
        }
    }

    static func seconds(_ text: String) -> Int? { value(text, .time(secondsIfBare: 1)) }

    private static func value(_ text: String, _ unit: Number.Unit) -> Int? {
        guard case .time(let bare) = unit else { return text.number }
        let units: [Character: Int] = ["s": 1, "m": 60, "h": 3600, "d": day, "w": 7 * day]
        guard let length = text.last.flatMap({ units[$0] }) else { return text.number.map { $0 * bare } }
        return String(text.dropLast()).number.map { $0 * length }
    }
}
