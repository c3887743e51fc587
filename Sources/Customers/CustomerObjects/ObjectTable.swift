/// The objects of one layer of the directory, by name and by group.
struct ObjectTable: Sendable {
    typealias Item = CustomerDirectory.Item
    typealias Group = CustomerDirectory.Group

    private(set) var items: [String: [String: Item]] = [:]
    private(set) var groups: [Group: Set<String>] = [:]

    var count: Int { ObjectKind.allCases.reduce(0) { $0 + count(of: $1) } }

    func count(of kind: ObjectKind) -> Int { items[kind.rawValue]?.count ?? 0 }

    subscript(key: ObjectRecord.Key) -> Item? {
        get { items[key.kind]?[key.name] }
        set {
            for group in self[key]?.record.groups ?? [] {
                groups[group]?.remove(key.name)
                if groups[group]?.isEmpty == true { groups[group] = nil }
            }
            items[key.kind, default: [:]][key.name] = newValue
            for group in newValue?.record.groups ?? [] { groups[group, default: []].insert(key.name) }
        }
    }

    func items(of kind: String) -> [Item] { items[kind].map { Array($0.values) } ?? [] }

    func items(in group: Group) -> [Item] { groups[group]?.compactMap { items[group.kind]?[$0] } ?? [] }
}

extension CustomerDirectory.Group {
    var kind: String {
        switch self {
        case .tenant(_, let kind), .index(_, let kind): kind
        }
    }
}

extension ObjectRecord {
    var groups: [CustomerDirectory.Group] {
        let own = CustomerDirectory.Group.tenant(tenant, kind: key.kind)
        if awaitsConversion { return [own, .importedPasswords] }
        var all = [own]
        if !index.isEmpty, key.kind != ObjectKind.account.rawValue {
            all.append(.index(index, kind: key.kind))
        }
        if !formerOwners.isEmpty { all.append(.movedDomains) }
        return all
    }
}
