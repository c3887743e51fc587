import MailValues

/// The sender forbids any hop without verified TLS (RFC 8689).
enum RequireTLSExtension: ServiceExtension {
    static let keyword = "REQUIRETLS"
    static let mailLineOctets = 11  // RFC 8689 §2

    static func isEnabled(_ options: SessionOptions) -> Bool { options.offersRequireTLS }

    static func line(_ options: SessionOptions, _ situation: SessionSituation) -> String? {
        situation.contains(.encrypted) ? keyword : nil
    }

    static func takeMail(_ parameter: Parameter, into command: inout MailCommand) throws(CommandError) -> Bool
    {
        guard parameter.name.isKeyword("REQUIRETLS") else { return false }
        guard !command.requiresTLS else { throw .repeatedParameter }
        guard parameter.value == nil else { throw .badParameter }
        command.requiresTLS = true
        return true
    }
}
