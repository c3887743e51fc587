/// A value of a TOML document, with the place where it begins.
final class TOMLValue {
    enum Kind: Equatable {
        case text(String)
        case integer(Int)
        case flag(Bool)
        /// A fraction, date or time. No import needs its value.
        case other
        case array
        case table
    }

    /// How a table or an array was created, which decides how a later line may add to it.
    enum Origin { case parentOfHeader, header, dottedKey, inline }

    let kind: Kind
    let place: Place
    var origin: Origin
    var items: [TOMLValue] = []
    private var keys: [String] = []
    /// By octets, because TOML does not normalize keys.
    private var members: [[UInt8]: TOMLValue] = [:]

    init(_ kind: Kind, at place: Place, origin: Origin = .inline) {
        self.kind = kind
        self.place = place
        self.origin = origin
    }

    subscript(key: String) -> TOMLValue? { members[Array(key.utf8)] }

    /// In the order of the file.
    var entries: [(key: String, value: TOMLValue)] { keys.compactMap { key in self[key].map { (key, $0) } } }
    var text: String? { if case .text(let text) = kind { text } else { nil } }
    /// The items of an array, or else the value itself.
    var oneOrMany: [TOMLValue] { kind == .array ? items : [self] }

    @discardableResult
    func add(_ value: TOMLValue, for key: String) -> TOMLValue {
        keys.append(key)
        members[Array(key.utf8)] = value
        return value
    }
}
