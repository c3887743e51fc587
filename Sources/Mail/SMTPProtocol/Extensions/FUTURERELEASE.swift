import MailValues

/// The message waits until a start time (RFC 4865).
enum FutureReleaseExtension: ServiceExtension {
    static let keyword = "FUTURERELEASE"
    static let mailLineOctets = 34 + 7  // RFC 4865 §3, and fractions of a second

    static func isEnabled(_ options: SessionOptions) -> Bool { options.offersScheduling }

    /// Its line contains a date, so it is not computed in advance.
    static func line(_ options: SessionOptions, _ situation: SessionSituation) -> String? { nil }

    static func line(at now: Timestamp) -> String {
        let longest = DeliveryRequest.startDelayLongest
        let latest = (now + longest).rfc3339.prefix { $0 != "." }
        return "\(keyword) \(longest.components.seconds) \(latest)Z"
    }

    static func takeMail(_ parameter: Parameter, into command: inout MailCommand) throws(CommandError) -> Bool
    {
        let isInterval = parameter.name.isKeyword("HOLDFOR")
        guard isInterval || parameter.name.isKeyword("HOLDUNTIL") else { return false }
        guard command.request.start == nil else { throw .repeatedParameter }
        guard let value = parameter.value else { throw .badParameter }
        if isInterval {
            guard value.count <= 9, let seconds = value.decimal, seconds > 0 else { throw .badParameter }
            command.request.start = .after(.seconds(seconds))
        } else {
            command.request.start = .at(String(decoding: value, as: UTF8.self))
        }
        return true
    }
}
