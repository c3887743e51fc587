package import SMTPProtocol

/// What a program wants that calls us as `sendmail`, `mailq` or `newaliases`, with the options that those have had since
/// sendmail 8 (sendmail(1) of Postfix).
package struct SendmailCall: Sendable, Equatable {
    package enum Mode: Sendable, Equatable {
        /// A message comes on standard input.
        case deliver
        /// `-bs`: SMTP on standard input and output.
        case converse
        /// `-bp`, mailq.
        case showQueue
        /// `-bi`, newaliases.
        case renewAliases
        /// `-q`: to attempt what waits, which the node does by itself.
        case runQueue
        case showVersion
        case showHelp
    }

    package struct UsageError: Error, Sendable, Equatable, CustomStringConvertible {
        package let message: String
        package var description: String { message }
    }

    package var mode = Mode.deliver
    /// `-F`
    package var fullName: String?
    /// `-f`, `-r`: the envelope's sender; empty or `<>`: none.
    package var sender: String?
    /// `-t`
    package var takesRecipientsFromHeader = false
    /// A line with one dot ends the message, unless `-i` or `-oi` is given.
    package var dotEnds = true
    package var recipients: [String] = []
    /// `-N`: when to report (RFC 3461 §4.1).
    package var notify: DSNNotify?
    /// `-R`. The default is the full message, because callers such as cron keep no copy.
    package var dsnReturn: MailCommand.Return? = .full
    /// `-V`
    package var envelopeID: String?

    /// - Parameter program: the name under which we were called, with or without its folder.
    package init(program: String, arguments: [String]) throws(UsageError) {
        let name = program.split(separator: "/").last ?? ""
        if name == "mailq" { mode = .showQueue }
        if name == "newaliases" { mode = .renewAliases }
        var rest = arguments[...]
        while let argument = rest.first {
            guard argument.utf8.count > 1, argument.first == "-" else { break }
            rest.removeFirst()
            if argument == "--" { break }
            if argument.hasPrefix("--") { try takeLong(argument) } else { try takeLetters(argument, &rest) }
        }
        recipients = Array(rest)
    }

    private mutating func takeLong(_ option: String) throws(UsageError) {
        switch option {
        case "--help": mode = .showHelp
        case "--version": mode = .showVersion
        default: throw UsageError(message: "unknown option \(option); see sendmail --help")
        }
    }

    /// Letters whose value follows them, in the same argument or as the next one.
    private static let withValue = "ABCFLNORVXbefhopr"

    /// One argument: several letters without a value may stand in it.
    private mutating func takeLetters(
        _ argument: String, _ rest: inout ArraySlice<String>
    ) throws(UsageError) {
        var letters = argument.dropFirst()
        while let letter = letters.popFirst() {
            switch letter {
            case "t": takesRecipientsFromHeader = true
            case "i": dotEnds = false
            case "I": mode = .renewAliases
            // Interval and debugging level stand in the same argument, or nowhere.
            case "q":
                if mode == .deliver { mode = .runQueue }
                return
            case "d": return
            case "G", "U", "c", "m", "n", "v", "x": break
            case "V" where letters.isEmpty && rest.isEmpty:
                mode = .showVersion
            case _ where Self.withValue.contains(letter):
                var value = String(letters)
                if letters.isEmpty {
                    guard let next = rest.popFirst() else {
                        throw UsageError(message: "-\(letter) needs a value; see sendmail --help")
                    }
                    value = next
                }
                return try take(letter, value)
            default: throw UsageError(message: "unknown option -\(letter); see sendmail --help")
            }
        }
    }

    private mutating func take(_ letter: Character, _ value: String) throws(UsageError) {
        switch letter {
        case "F": fullName = value
        case "f", "r": sender = value
        case "V": envelopeID = value
        case "N": notify = try Self.notify(value)
        case "R":
            switch value.lowercased() {
            case "full": dsnReturn = .full
            case "hdrs": dsnReturn = .headers
            default: throw UsageError(message: "-R is full or hdrs, not \(value)")
            }
        case "b": mode = try Self.mode(value)
        case "o": if value.first == "i" { dotEnds = false }
        case "O":
            let option = value.lowercased()
            if option == "ignoredots" || ["ignoredots=t", "ignoredots=y"].contains(where: option.hasPrefix) {
                dotEnds = false
            }
        default: break  // of other mailers, and without meaning here
        }
    }

    private static func notify(_ value: String) throws(UsageError) -> DSNNotify {
        var notify: DSNNotify = []
        let words = value.lowercased().split(separator: ",")
        for word in words {
            switch word {
            case "never" where words.count == 1: notify = .never
            case "success": notify.insert(.success)
            case "failure": notify.insert(.failure)
            case "delay": notify.insert(.delay)
            default:
                throw UsageError(message: "-N is never, or some of success,failure,delay, not \(value)")
            }
        }
        return notify
    }

    private static func mode(_ value: String) throws(UsageError) -> Mode {
        switch value {
        case "m": return .deliver
        case "s": return .converse
        case "p": return .showQueue
        case "i": return .renewAliases
        case "V": return .showVersion
        case "d", "D":
            throw UsageError(
                message: "-b\(value): the node is a service of its own; run: systemctl start chappe")
        default: throw UsageError(message: "-b\(value) is not supported; see sendmail --help")
        }
    }

    package static let help = """
        Hand a message to the mail relay of this machine.

          sendmail [-t] [-i] [-f SENDER] [-F NAME] [RECIPIENT …] < MESSAGE
          mailq         show the queue
          newaliases    reload /etc/aliases and the whole configuration

          -t           recipients are those in To, Cc and Bcc, and those named here
          -i, -oi      a line with a single dot does not end the message
          -f, -r ADDR  sender, who gets reports of failure; default: the user
          -F NAME      full name in From, where the message has no From
          -N WHEN      report on: never, or some of success,failure,delay
          -R WHAT      return full or hdrs with a report; default: full
          -V ID        identifier of the message in reports
          -bs          SMTP on standard input and output
          -bp, -bi     as mailq, as newaliases

        For the options that are accepted and have no effect, see sendmail(8). Exit status: 0 accepted or spooled, 64 usage,
        65 message or address wrong, 67 no such user, 68 no such host, 69 refused, 74 input cannot be read, 75 not
        accepted now: try again, 77 not permitted. If only some recipients fail, the others still get the message.

        """
}
