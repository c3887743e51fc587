package import MailValues

/// What the two sides agree on at the start of a connection.
package struct MilterOptions: Sendable, Equatable {
    /// Stages that the milter does not want, or does not answer (`SMFIP_…`).
    package struct Flags: OptionSet, Sendable {
        package let rawValue: UInt32
        package init(rawValue: UInt32) { self.rawValue = rawValue }

        /// The value of a header field includes the white space after the colon.
        package static let leadingSpace = Flags(rawValue: 0x10_0000)
        static let skip = Flags(rawValue: 0x400)

        package static func unwanted(_ command: MilterPacket.Command) -> Flags {
            Flags(rawValue: bits[command]?.unwanted ?? 0)
        }
        package static func unanswered(_ command: MilterPacket.Command) -> Flags {
            Flags(rawValue: bits[command]?.unanswered ?? 0)
        }

        private static let bits: [MilterPacket.Command: (unwanted: UInt32, unanswered: UInt32)] = [
            .connect: (0x1, 0x1000), .hello: (0x2, 0x2000), .mail: (0x4, 0x4000), .recipient: (0x8, 0x8000),
            .body: (0x10, 0x8_0000), .header: (0x20, 0x80), .endOfHeader: (0x40, 0x4_0000),
            .unknown: (0x100, 0x2_0000),
            .data: (0x200, 0x1_0000),
        ]
    }

    /// Version 6 with all changes and all flags, except for larger packets and refused recipients.
    package static let all = MilterOptions(version: 6, changes: 0x1FF, flags: Flags(rawValue: 0x1F_F7FF))
    /// `SMFIF_ADDHDRS`, `SMFIF_CHGHDRS` and `SMFIF_QUARANTINE`.
    package static let headersAndQuarantine: UInt32 = 0x31

    package var version: UInt32
    /// What the milter may change (`SMFIF_…`).
    package var changes: UInt32
    package var flags: Flags

    package init(version: UInt32, changes: UInt32, flags: Flags) {
        self.version = version
        self.changes = changes
        self.flags = flags
    }

    /// Lists of wanted macros may follow the numbers. They are ignored, because the node sends all that it has.
    package init(_ packet: MilterPacket) throws(NeighbourFailure) {
        guard packet.response == .negotiate, let version = packet.number(at: 0),
            let changes = packet.number(at: 4),
            let flags = packet.number(at: 8), version >= 2
        else { throw NeighbourFailure("it does not use version 2 to 6 of the milter protocol") }
        self.init(version: min(version, Self.all.version), changes: changes, flags: Flags(rawValue: flags))
    }

    package var packet: MilterPacket {
        MilterPacket(command: .negotiate, [version, changes, flags.rawValue].flatMap(MilterPacket.number))
    }

    package func wants(_ command: MilterPacket.Command) -> Bool {
        flags.isDisjoint(with: .unwanted(command)) && (command != .data || version >= 4)
    }

    package func answers(_ command: MilterPacket.Command) -> Bool {
        flags.isDisjoint(with: .unanswered(command))
    }
}
