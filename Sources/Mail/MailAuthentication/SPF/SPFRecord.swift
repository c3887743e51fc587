/// A parsed SPF record (RFC 7208 §12). A syntax error anywhere makes the whole record invalid (§4.6).
struct SPFRecord {
    struct Directive {
        let status: Outcome.Status
        let mechanism: SPFMechanism
        let term: ArraySlice<UInt8>
    }

    private static let qualifiers: [Unicode.Scalar: Outcome.Status] = [
        "+": .pass, "-": .fail, "~": .softfail, "?": .neutral,
    ]

    private(set) var directives: [Directive] = []
    private(set) var redirect: SPFMacroString?
    private var explanation: SPFMacroString?

    /// RFC 7208 §4.5.
    static func isSPF(_ txt: [UInt8]) -> Bool { ["v=spf1", "v=spf1 "].contains(txt.prefix(7).lowerCaseText) }

    init(_ txt: [UInt8], of domain: String) throws(Outcome) {
        for term in txt.split(separator: 0x20).dropFirst() {
            guard term.allSatisfy({ $0 > 0x20 && $0 < 0x7F }), add(term) else {
                throw Outcome(.permerror, "the SPF record of \(domain) has an invalid term: \(term.text)")
            }
        }
    }

    private mutating func add(_ term: ArraySlice<UInt8>) -> Bool {
        let name = term.prefix { $0.isAlphanumeric(or: "-_.") }
        if name.first?.isLetter == true, term[name.endIndex...].first == 0x3D {
            return addModifier(name.lowerCaseText, term[(name.endIndex + 1)...])
        }
        let status = term.first.flatMap { Self.qualifiers[Unicode.Scalar($0)] }
        guard let mechanism = SPFMechanism(status == nil ? term : term.dropFirst()) else { return false }
        directives.append(Directive(status: status ?? .pass, mechanism: mechanism, term: term))
        return true
    }

    /// RFC 7208 §6: a known modifier may appear once, and unknown ones are ignored.
    private mutating func addModifier(_ name: String, _ value: ArraySlice<UInt8>) -> Bool {
        func set(_ modifier: inout SPFMacroString?) -> Bool {
            guard modifier == nil else { return false }
            modifier = SPFMacroString(domain: value)
            return modifier != nil
        }
        switch name {
        case "redirect": return set(&redirect)
        case "exp": return set(&explanation)
        default: return SPFMacroString(value) != nil
        }
    }
}
