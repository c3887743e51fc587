import MailValues

/// The message is returned if it is not delivered within a time (RFC 2852).
enum DeliverByExtension: ServiceExtension {
    static let keyword = "DELIVERBY"
    static let mailLineOctets = 17  // RFC 2852 §2

    static func isEnabled(_ options: SessionOptions) -> Bool { options.offersScheduling }

    static func takeMail(_ parameter: Parameter, into command: inout MailCommand) throws(CommandError) -> Bool
    {
        guard parameter.name.isKeyword("BY") else { return false }
        guard command.request.expiry == nil else { throw .repeatedParameter }
        guard let value = parameter.value, let semicolon = value.firstIndex(of: 0x3B) else {
            throw .badParameter
        }
        let (isNegative, mode) = (value[0] == 0x2D, value.part(from: semicolon + 1))
        let digits = value.part((isNegative || value[0] == 0x2B ? 1 : 0)..<semicolon)
        guard digits.count <= 9, let seconds = digits.decimal else { throw .badParameter }
        // RFC 2852 §4: a server may refuse a valid request that it cannot honour.
        if mode.isKeyword("N") || mode.isKeyword("NT") { throw .notifyMode }
        guard mode.isKeyword("R") || mode.isKeyword("RT"), seconds > 0, !isNegative else {
            throw .badParameter
        }
        command.request.expiry = .after(.seconds(seconds))
        return true
    }
}
