import MailValues
import ReplicatedFacts

/// A value in the wire format of Protocol Buffers. `Agreement.docc` has the schema.
protocol FieldCoded {
    init?(_ fields: NumberedFields)
    func write(to writer: inout FieldWriter)
}

extension FieldCoded {
    /// Nil if the octets are empty or malformed.
    init?(octets: [UInt8]) {
        guard !octets.isEmpty, let fields = NumberedFields(octets) else { return nil }
        self.init(fields)
    }

    var octets: [UInt8] {
        var writer = FieldWriter()
        write(to: &writer)
        return writer.octets
    }
}

extension NumberedFields {
    /// It is limited, so adding one cannot overflow.
    fileprivate func counter(_ field: UInt8) -> UInt64 { UInt64(number(field)) }

    fileprivate func voters(_ field: UInt8) -> Set<Voter>? {
        let voters = Set(list(field).compactMap(Voter.init(octets:)))
        return voters.count == list(field).count ? voters : nil
    }

    fileprivate func registers(_ field: UInt8) -> [String: Register]? {
        var registers: [String: Register] = [:]
        for octets in list(field) {
            guard let entry = NumberedFields(octets) else { return nil }
            let name = String(decoding: entry.octets(1), as: UTF8.self)
            registers[name] = Register(epoch: entry.counter(2), value: entry.octets(3))
        }
        return registers
    }
}

extension FieldWriter {
    fileprivate mutating func registers(_ field: UInt8, _ registers: [String: Register]) {
        for (name, register) in registers.sorted(by: { $0.key < $1.key }) {
            var entry = FieldWriter()
            entry.bytes(1, name.utf8)
            entry.number(2, register.epoch)
            entry.bytes(3, register.value)
            element(field, entry.octets)
        }
    }
}

extension Voter: FieldCoded {
    init?(_ fields: NumberedFields) {
        guard let node = NodeID(octets: fields.octets(1)) else { return nil }
        self.init(node: node, disk: fields.counter(2))
    }

    func write(to writer: inout FieldWriter) {
        writer.bytes(1, node.octets)
        writer.number(2, disk)
    }
}

extension Ballot: FieldCoded {
    init?(_ fields: NumberedFields) {
        guard let owner = Voter(fields) else { return nil }
        self.init(round: fields.counter(3), owner: owner)
    }

    func write(to writer: inout FieldWriter) {
        owner.write(to: &writer)
        writer.number(3, round)
    }
}

extension Stamp: FieldCoded {
    init?(_ fields: NumberedFields) {
        guard let ballot = Ballot(fields) else { return nil }
        self.init(ballot: ballot, number: fields.counter(4), time: fields[5])
    }

    func write(to writer: inout FieldWriter) {
        ballot.write(to: &writer)
        writer.number(4, number)
        writer.number(5, time)
    }
}

extension RegisterTable: FieldCoded {
    init?(_ fields: NumberedFields) {
        guard let stamp = Stamp(fields), let voters = fields.voters(7), !voters.isEmpty,
            let former = fields.voters(8), let registers = fields.registers(9)
        else { return nil }
        self.init(
            stamp: stamp, isInEtcd: fields[6] != 0, voters: voters, formerVoters: former, registers: registers
        )
    }

    func write(to writer: inout FieldWriter) {
        stamp.write(to: &writer)
        writer.number(6, isInEtcd ? 1 : 0)
        for voter in voters.sorted() { writer.element(7, voter.octets) }
        for voter in formerVoters.sorted() { writer.element(8, voter.octets) }
        writer.registers(9, registers)
    }
}

extension VoterRequest: FieldCoded {
    private enum Kind: UInt64 { case look = 1, promise, store, decided }

    init?(_ fields: NumberedFields) {
        let body = fields.octets(2)
        let request: Self? =
            switch Kind(rawValue: fields[1]) {
            case .look: .look(having: Stamp(octets: body))
            case .promise: Ballot(octets: body).map(Self.promise)
            case .store: RegisterTable(octets: body).map(Self.store)
            case .decided: Stamp(octets: body).map(Self.decided)
            case nil: nil
            }
        guard let request else { return nil }
        self = request
    }

    func write(to writer: inout FieldWriter) {
        let (kind, body): (Kind, [UInt8]) =
            switch self {
            case .look(let stamp): (.look, stamp?.octets ?? [])
            case .promise(let ballot): (.promise, ballot.octets)
            case .store(let table): (.store, table.octets)
            case .decided(let stamp): (.decided, stamp.octets)
            }
        writer.number(1, kind.rawValue)
        writer.bytes(2, body)
    }
}

extension VoterAnswer: FieldCoded {
    init?(_ fields: NumberedFields) {
        guard let own = fields.registers(5) else { return nil }
        self.init(
            disk: fields.counter(1), promised: Ballot(octets: fields.octets(2)),
            stamp: Stamp(octets: fields.octets(3)), table: RegisterTable(octets: fields.octets(4)),
            ownRegisters: own, isProposing: fields[6] != 0)
        guard disk > 0, table != nil || fields.octets(4).isEmpty else { return nil }
    }

    func write(to writer: inout FieldWriter) {
        writer.number(1, disk)
        writer.bytes(2, promised?.octets ?? [])
        writer.bytes(3, stamp?.octets ?? [])
        writer.bytes(4, table?.octets ?? [])
        writer.registers(5, ownRegisters)
        writer.number(6, isProposing ? 1 : 0)
    }
}

extension VoterRecord: FieldCoded {
    init?(_ fields: NumberedFields) {
        guard let voter = Voter(fields), let own = fields.registers(7) else { return nil }
        self.init(
            cluster: fields.text(3), voter: voter, restore: fields[4],
            promised: Ballot(octets: fields.octets(5)), table: RegisterTable(octets: fields.octets(6)),
            ownRegisters: own)
        guard table != nil || fields.octets(6).isEmpty else { return nil }
    }

    func write(to writer: inout FieldWriter) {
        voter.write(to: &writer)
        writer.bytes(3, cluster.utf8)
        writer.number(4, restore)
        writer.bytes(5, promised?.octets ?? [])
        writer.bytes(6, table?.octets ?? [])
        writer.registers(7, ownRegisters)
    }
}
