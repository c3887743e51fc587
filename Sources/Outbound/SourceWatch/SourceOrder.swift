package import MailValues
import SourceAddresses

/// An operator's decision about a source address, as it is stored in `OrderedTable.sourceAddresses`.
package enum SourceOrder: Sendable, Hashable, LosslessStringConvertible {
    /// `suspend 192.0.2.1`, or `suspend 192.0.2.1 google` for one provider.
    case suspend(IPAddress, provider: String?)
    /// `use 192.0.2.1`: whatever lists and providers say.
    case use(IPAddress)

    package init?(_ description: String) {
        let words = description.utf8.split(separator: 0x20).map { String(decoding: $0, as: UTF8.self) }
        guard (2...3).contains(words.count), let address = IPAddress(words[1]) else { return nil }
        switch (words[0], words.count) {
        case ("use", 2): self = .use(address)
        case ("suspend", 2): self = .suspend(address, provider: nil)
        case ("suspend", 3): self = .suspend(address, provider: SourceTable.Target.name(words[2]))
        default: return nil
        }
    }

    package var address: IPAddress {
        switch self {
        case .suspend(let address, _), .use(let address): address
        }
    }

    package var description: String {
        switch self {
        case .suspend(let address, let provider): "suspend \(address)" + (provider.map { " \($0)" } ?? "")
        case .use(let address): "use \(address)"
        }
    }
}
