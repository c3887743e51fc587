import MailValues

/// Each recipient gets its own sender address, so that a bounce identifies it. The syntax is Postfix's (VERP_README).
enum VERPExtension: ServiceExtension {
    static let keyword = "VERP"
    static let mailLineOctets = 9

    static func isEnabled(_ options: SessionOptions) -> Bool { options.verp != .off }

    static func line(_ options: SessionOptions, _ situation: SessionSituation) -> String? {
        options.verp == .offered ? keyword : nil
    }

    static func takeMail(_ parameter: Parameter, into command: inout MailCommand) throws(CommandError) -> Bool
    {
        guard parameter.name.isKeyword("XVERP") else { return false }
        guard command.verp == nil else { throw .repeatedParameter }
        let text = parameter.value.map { String(decoding: $0, as: UTF8.self) }
        command.verp = text.map { VERPDelimiters($0) } ?? .standard
        guard command.verp != nil else { throw .badParameter }
        return true
    }
}
