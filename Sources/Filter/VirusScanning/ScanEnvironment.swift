package import ClusterInterface
import FilterValues
import FoundationEssentials
package import MailValues
package import Telemetry
import VirusProtocols

/// What virus scanning uses of the program that runs it.
package struct ScanEnvironment: Sendable {
    let cluster: (any ClusterAccess)?
    let events: (any EventSink)?
    let clock: @Sendable () -> Timestamp

    package init(
        cluster: (any ClusterAccess)?, events: (any EventSink)?, clock: @escaping @Sendable () -> Timestamp
    ) {
        self.cluster = cluster
        self.events = events
        self.clock = clock
    }

    var ignoredSignatures: [String] { cluster?.entries(in: .ignoredSignatures).map(\.text).sorted() ?? [] }

    func record(_ what: String, _ detail: String) {
        events?.write(
            Event(.filter, at: clock(), fields: [("what", .text(what)), ("detail", .text(detail))]).encoded())
    }
}

/// The calls between members. The names are on the wire.
enum MemberCall: String, CaseIterable {
    case status = "av.status"
    case download = "av.download"
    case copy = "av.copy"
    case manifest = "av.manifest"
    case read = "av.read"
}

extension Encodable {
    /// Encoding fails only for floating-point values, which this module does not send.
    var json: [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = .sortedKeys  // Equal offers must have equal octets.
        return (try? Array(encoder.encode(self))) ?? []
    }
}

extension Decodable {
    init(json: [UInt8]) throws {
        guard let value = try? JSONDecoder().decode(Self.self, from: Data(json)) else {
            throw ScannerFailure("a member sent data in an unknown format")
        }
        self = value
    }
}
