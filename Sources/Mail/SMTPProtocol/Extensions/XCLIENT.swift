import MailValues

/// A listed peer says for whom it speaks (Postfix XCLIENT_README).
enum XclientExtension: ServiceExtension {
    static let keyword = "XCLIENT"

    static func isEnabled(_ options: SessionOptions) -> Bool { !options.xclientPeers.isEmpty }

    static func line(_ options: SessionOptions, _ situation: SessionSituation) -> String? {
        situation.contains(.mayXclient) ? "XCLIENT NAME ADDR PORT PROTO HELO LOGIN DESTADDR DESTPORT" : nil
    }

    /// The facts as the peer says they are. PROTO and HELO are read and left aside: the client says them again.
    /// LOGIN counts as the client's login: the peer has looked at the password.
    static func facts(_ arguments: Octets, of peer: ConnectionFacts) throws(CommandError) -> ConnectionFacts {
        var facts = peer
        facts.proxy = peer.proxy ?? peer.client
        facts.isNamedByXclient = true
        facts.awaitsXclientAddress = true
        facts.tls?.forgetPeer()
        var words = Words(arguments)
        var any = false
        while let word = words.next() {
            any = true
            guard let equals = word.firstIndex(of: 0x3D) else { throw .syntax }
            let name = word.part(0..<equals)
            let text = word.part(from: equals + 1)
            // nginx sends the login without encoding it.
            guard let value = Xtext.decodeText(text) ?? (name.isKeyword("LOGIN") ? text.cleanText : nil)
            else { throw .syntax }
            let known = !["[UNAVAILABLE]", "[TEMPUNAVAIL]", ""].contains(value.uppercased())
            if name.isKeyword("ADDR") {
                facts.client = known ? try address(value) : ConnectionFacts.unknownClient
                facts.awaitsXclientAddress = false
            } else if name.isKeyword("DESTADDR") {
                if known { facts.local = try address(value) }
            } else if name.isKeyword("PORT") {
                if known { facts.clientPort = try port(value) }
            } else if name.isKeyword("DESTPORT") {
                if known { facts.localPort = try port(value) }
            } else if name.isKeyword("NAME") {
                facts.clientName = known ? value.printable(limit: PathParser.domainOctets) : nil
            } else if name.isKeyword("LOGIN") {
                // Behind a proxy that sends no ADDR, the client itself could send the next XCLIENT.
                guard peer.login == nil || peer.login == value else { throw .syntax }
                facts.login = known ? value : nil
            } else if !name.isKeyword("PROTO"), !name.isKeyword("HELO") {
                throw .syntax
            }
        }
        guard any else { throw .syntax }
        return facts
    }

    private static func address(_ value: String) throws(CommandError) -> IPAddress {
        let isV6 = value.utf8.count > 5 && value.prefix(5).uppercased() == "IPV6:"
        guard let address = IPAddress(isV6 ? value.dropFirst(5) : value[...]) else { throw .syntax }
        return address
    }

    private static func port(_ value: String) throws(CommandError) -> UInt16 {
        guard value.utf8.allSatisfy(\.isDigit), let port = UInt16(value) else { throw .syntax }
        return port
    }
}
