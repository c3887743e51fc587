import ReplicatedFacts

/// What a node asks the keeper of an idempotency key.
struct KeyCall: Sendable, Equatable {
    /// The numbers are on the wire.
    enum Action: UInt64, Sendable {
        /// Reserves the key for a request, or renews that.
        case claim = 1
        /// Ends the claim without a record.
        case release
        /// Stores the record, and ends the claim.
        case finish
    }

    /// The numbers are on the wire.
    enum Result: Sendable, Equatable {
        /// The keeper has done what the call asks for.
        case done
        /// Another request has the claim, or the keeper has not answered. Asking again can help.
        case busy
        /// The key has this record already.
        case known([UInt8])
        /// The member cannot keep keys, because of its store or its version.
        case unable

        var octets: [UInt8] {
            switch self {
            case .done: [1]
            case .busy: [2]
            case .known(let record): [3] + record
            case .unable: [4]
            }
        }

        init(octets: [UInt8]) {
            self =
                switch octets.first {
                case 1: .done
                case 2: .busy
                case 3: .known(Array(octets.dropFirst()))
                default: .unable
                }
        }
    }

    static let name = "inject/keys"
    static let keyOctets = 16

    var action: Action
    /// A digest of the account and its key.
    var key: [UInt8]
    /// A random number that stands for one request.
    var claimant: UInt64
    var record: [UInt8] = []

    static func octets(of calls: [KeyCall]) -> [UInt8] {
        list(
            calls.map { call in
                var writer = FieldWriter()
                writer.number(1, call.action.rawValue)
                writer.bytes(2, call.key)
                writer.number(3, call.claimant)
                writer.bytes(4, call.record)
                return writer.octets
            })
    }

    /// An element is nil if it is not a valid call.
    static func calls(in octets: [UInt8]) -> [KeyCall?] {
        elements(of: octets).map { element in
            guard let fields = NumberedFields(element), let action = Action(rawValue: fields[1]),
                fields.octets(2).count == keyOctets
            else { return nil }
            return KeyCall(
                action: action, key: fields.octets(2), claimant: fields[3], record: fields.octets(4))
        }
    }

    static func list(_ elements: [[UInt8]]) -> [UInt8] {
        var writer = FieldWriter()
        for element in elements { writer.element(1, element) }
        return writer.octets
    }

    static func elements(of list: [UInt8]) -> [[UInt8]] { NumberedFields(list)?.list(1) ?? [] }
}
