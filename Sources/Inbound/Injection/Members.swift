import HTTPMessages
import MailValues

/// The members of one JSON object of a request. A member that is null counts as absent.
struct Members {
    private let values: [String: JSON]
    private let path: String

    /// - Parameter known: all other names are refused. Nil allows any name.
    init(_ value: JSON?, at path: String, known: [String]?) throws(RequestError) {
        self.path = path
        guard case .object(let values) = value ?? .object([:]) else {
            throw RequestError(422, "\(path.isEmpty ? "the body" : "`\(path)`") must be an object")
        }
        self.values = values
        if let known, let name = names.first(where: { !known.contains($0) }) {
            throw error(name, "is not a known field; the fields here are \(known.joined(separator: ", "))")
        }
    }

    var names: [String] { values.keys.sorted() }

    subscript(name: String) -> JSON? { values[name] == .null ? nil : values[name] }

    func place(_ name: String) -> String { (path.isEmpty ? "" : path + ".") + name.printable(limit: 100) }

    func error(_ name: String, _ cause: String) -> RequestError {
        RequestError(422, "`\(place(name))` \(cause)")
    }

    func text(_ name: String) throws(RequestError) -> String? {
        guard let value = self[name] else { return nil }
        guard case .text(let text) = value else { throw error(name, "must be a string") }
        return text
    }

    func requiredText(_ name: String) throws(RequestError) -> String {
        guard let text = try text(name) else { throw error(name, "is missing") }
        return text
    }

    func flag(_ name: String) throws(RequestError) -> Bool {
        guard case .flag(let flag) = self[name] ?? .flag(false) else {
            throw error(name, "must be true or false")
        }
        return flag
    }

    func table(_ name: String) throws(RequestError) -> [String: JSON] { try object(name, known: nil).values }

    func object(_ name: String, known: [String]?) throws(RequestError) -> Members {
        try Members(self[name], at: place(name), known: known)
    }

    func objects(_ name: String, known: [String]) throws(RequestError) -> [Members] {
        guard case .list(let items) = self[name] ?? .list([]) else { throw error(name, "must be an array") }
        return try items.enumerated().map { item throws(RequestError) in
            try Members(item.element, at: "\(place(name))[\(item.offset)]", known: known)
        }
    }

    /// Accepts a field of KumoMTA only with a value that asks for nothing.
    func refuse(_ name: String, because cause: String) throws(RequestError) {
        guard let value = self[name], value != .flag(false), value != .object([:]) else { return }
        throw error(name, "is not supported, because \(cause); leave it out")
    }
}
