import MailValues

/// A type of field that stores the values of a list setting.
protocol ListField: Equatable {
    associatedtype Item
    init(items: [Item])
    /// The items as they are written in the file, in a stable order.
    func texts(_ kind: SettingKind<Item>) -> [String]
}

extension Array: ListField where Element: Equatable {
    init(items: [Element]) { self = items }
    func texts(_ kind: SettingKind<Element>) -> [String] { compactMap(kind.text) }
}

extension Set: ListField {
    init(items: [Element]) { self.init(items) }
    func texts(_ kind: SettingKind<Element>) -> [String] { compactMap(kind.text).sorted() }
}

extension NetworkSet: ListField {
    init(items: [Network]) { self.init(items) }
    func texts(_ kind: SettingKind<Network>) -> [String] { all.compactMap(kind.text).sorted() }
}
