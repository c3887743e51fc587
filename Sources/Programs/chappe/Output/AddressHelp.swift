import ArgumentParser

extension ArgumentHelp {
    /// The help of an option whose value is an `AddressPattern`.
    static func addresses(_ subject: String) -> ArgumentHelp {
        ArgumentHelp(
            "Select by \(subject): an address, a domain with its subdomains, @domain, a pattern with *, \"<>\", "
                + "or any text without @ and dots.")
    }
}
