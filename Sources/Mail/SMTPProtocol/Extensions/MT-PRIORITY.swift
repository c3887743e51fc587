import MailValues

/// The message passes others that have a lower priority (RFC 6710).
enum PriorityExtension: ServiceExtension {
    static let keyword = "MT-PRIORITY"
    static let mailLineOctets = 15  // RFC 6710 §3

    static func isEnabled(_ options: SessionOptions) -> Bool { options.offersScheduling }

    static func takeMail(_ parameter: Parameter, into command: inout MailCommand) throws(CommandError) -> Bool
    {
        guard parameter.name.isKeyword("MT-PRIORITY") else { return false }
        guard command.request.priority == nil else { throw .repeatedParameter }
        let text = parameter.value.map { String(decoding: $0, as: UTF8.self) } ?? ""
        // RFC 6710 §7: no plus sign, no leading zero, and no -0.
        guard let priority = Int8(text), String(priority) == text,
            DeliveryRequest.priorities.contains(priority)
        else { throw .badParameter }
        command.request.priority = priority
        return true
    }
}
