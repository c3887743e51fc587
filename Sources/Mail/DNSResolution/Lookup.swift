import DNSRecords
import MailValues

/// What is asked for: a normalised name and a type.
struct LookupKey: Hashable, Sendable {
    /// Computed once, outside of the resolver's lock.
    let nameHash: Int
    let name: String
    let type: RecordType

    init(name: String, type: RecordType) {
        (nameHash, self.name, self.type) = (NameGroup.hash(of: name), name, type)
    }

    func hash(into hasher: inout Hasher) { hasher.combine(nameHash ^ Int(type.rawValue)) }
}

/// The parsed records of one answer.
enum Records: Sendable, Equatable {
    case mx([MXRecord])
    case addresses([IPAddress])
    case names([String])
    case texts([[UInt8]])
    case tlsa([TLSARecord])

    /// Reads what libunbound gave; records that cannot be read are left out.
    init(_ type: RecordType, data: [[UInt8]]) {
        switch type {
        case .a: self = .addresses(data.compactMap(RecordData.a))
        case .aaaa: self = .addresses(data.compactMap(RecordData.aaaa))
        case .mx: self = .mx(data.compactMap(RecordData.mx))
        case .ptr, .cname: self = .names(data.compactMap(RecordData.name))
        case .txt: self = .texts(data.compactMap(RecordData.txt))
        case .tlsa: self = .tlsa(data.compactMap(RecordData.tlsa))
        }
    }

    /// About the memory that they use.
    var sizeOctets: Int {
        let overhead = 64
        return switch self {
        case .mx(let values): values.reduce(0) { $0 + overhead + $1.exchange.utf8.count }
        case .addresses(let values): values.count * MemoryLayout<IPAddress>.stride
        case .names(let values): values.reduce(0) { $0 + overhead + $1.utf8.count }
        case .texts(let values): values.reduce(0) { $0 + overhead + $1.count }
        case .tlsa(let values): values.reduce(0) { $0 + overhead + $1.association.count }
        }
    }

    var isEmpty: Bool {
        switch self {
        case .mx(let values): values.isEmpty
        case .addresses(let values): values.isEmpty
        case .names(let values): values.isEmpty
        case .texts(let values): values.isEmpty
        case .tlsa(let values): values.isEmpty
        }
    }
}

/// How a look-up ended.
struct LookupOutcome: Sendable {
    var result: Result<Records, DNSError>
    var isSecure = false
    var canonicalName: String?
    /// From the moment of the answer.
    var timeToLive: Duration = .zero
    /// It failed, and overload can be the reason.
    var isFromOverload = false
    /// It failed without a query, so it says nothing about the name.
    var isUnsent = false
    /// libunbound had the outcome at once, so it does not show that the network works.
    var isLocal = false

    /// The places that it takes in the cache. An answer can have 64 KiB.
    func weight(name: String) -> Int {
        let octets =
            switch result {
            case .success(let records): records.sizeOctets
            case .failure(.temporary(let detail)), .failure(.bogus(let detail)): detail.utf8.count
            case .failure: 0
            }
        return 1 + (octets + name.utf8.count + (canonicalName?.utf8.count ?? 0)) / ResolverLimits.answerOctets
    }

    /// The name does not exist, or has no record of this type.
    var isNegative: Bool {
        switch result {
        case .success(let records): records.isEmpty
        case .failure(.noSuchName): true
        case .failure: false
        }
    }

    static func temporary(_ detail: String, isFromOverload: Bool = false) -> LookupOutcome {
        LookupOutcome(result: .failure(.temporary(detail: detail)), isFromOverload: isFromOverload)
    }
}
