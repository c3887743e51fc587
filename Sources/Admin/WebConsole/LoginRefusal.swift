/// Why a login at the page has failed. The raw value is the `result` of its event.
enum LoginRefusal: String, Error, CustomStringConvertible {
    case wrong, limited, unavailable, expired, suspended
    case needsCode = "needs-code"
    case wrongCode = "wrong-code"
    case noSecondFactor = "no-second-factor"
    case noRole = "no-role"
    case inDoubt = "in-doubt"

    var status: Int {
        switch self {
        case .wrong, .expired, .needsCode, .wrongCode: 401
        case .noSecondFactor, .noRole, .suspended: 403
        case .limited: 429
        case .unavailable, .inDoubt: 503
        }
    }

    var description: String {
        switch self {
        case .wrong: "The name or the password is wrong, or the account has no role."
        case .inDoubt:
            "The name or the password is wrong, or this node lacks the account. Try again later, or use another node."
        case .limited: "Too many logins have failed. Try again in some minutes."
        case .unavailable: "The server that checks logins has failed. Try again later."
        case .expired: "The login has expired, or it began at another address. Try again."
        case .suspended: "This customer is suspended. Ask your provider."
        case .needsCode: "Enter the code from your authenticator app."
        case .wrongCode: "The code is wrong, or it was used already."
        case .noSecondFactor: "This account needs a second factor. Ask your administrator for one."
        case .noRole: "Your account has no role on this page. Ask your administrator for one."
        }
    }
}
