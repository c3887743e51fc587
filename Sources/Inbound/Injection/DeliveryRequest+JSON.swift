import AdminProtocol
package import HTTPMessages
package import SMTPProtocol

extension DeliveryRequest {
    static let memberNames = ["mailing", "kind", "not_before", "expires", "priority"]
    package static let scheduleOctetsLongest = 1000

    /// Reads the members of an injection request.
    init(_ members: Members) throws(RequestError) {
        self.init()
        (start, expiry) = (try members.time("not_before"), try members.time("expires"))
        mailing = try members.text("mailing")
        guard mailing.map(Self.isLabel) ?? true else { throw members.error("mailing", Self.labelRule) }
        if let text = try members.text("kind") {
            kind = Kind(rawValue: text)
            guard kind != nil else { throw members.error("kind", "must be bulk or transactional") }
        }
        guard let given = members["priority"] else { return }
        guard case .number(let text) = given, let number = Int8(text), Self.priorities.contains(number) else {
            throw members.error("priority", "must be a whole number from -9 to 9")
        }
        priority = number
    }

    /// Reads the value of `X-Schedule`, a JSON object in the form of KumoMTA.
    package init(schedule octets: [UInt8]) throws(RequestError) {
        guard octets.count <= Self.scheduleOctetsLongest, let json = try? JSON(octets), case .object = json
        else {
            throw RequestError(
                422, "the value must be a JSON object of up to \(Self.scheduleOctetsLongest) bytes")
        }
        let window = ["dow", "tz", "start", "end"]
        let members = try Members(json, at: "", known: ["first_attempt", "expires"] + window)
        // Ignoring them would send the mail at an hour that the sender has excluded.
        for name in window { try members.refuse(name, because: "the node has no delivery windows") }
        self.init()
        (start, expiry) = (try members.time("first_attempt"), try members.time("expires"))
    }
}

extension Members {
    fileprivate func time(_ name: String) throws(RequestError) -> DeliveryRequest.Time? {
        guard let text = try text(name) else { return nil }
        guard Moment(text) != nil else { throw error(name, "must be a time such as 2030-05-17T09:00:00Z") }
        return .at(text)
    }
}
