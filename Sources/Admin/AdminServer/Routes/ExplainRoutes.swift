import AdminProtocol
import Hummingbird
import MailValues
import NIOCore

/// `GET /v1/explain/<id>`: the history of a message, also after it has left the queue. For a Message-ID, the
/// history of each message that has it (`Explanations`).
///
/// In a cluster, the records of all members are merged by time.
struct ExplainRoutes {
    let backend: any AdminBackend
    let cluster: (any ClusterBackend)?

    func add(to routes: RouterGroup<AdminContext>) {
        routes.get("explain/:id") { _, context -> Response in
            let text = Self.unescaped(context.parameters.get("id") ?? "")
            var search = HistorySearch(backend: backend, cluster: cluster)
            // An id has neither; a Message-ID without an @ is known by its brackets.
            let isMessageID = text.utf8.contains(0x40) || text.utf8.first == 0x3C
            let json = try await isMessageID ? search.explanations(text) : search.explanation(context.queueID)
            return .octetsOfJSON(ByteBuffer(string: json))
        }
    }

    /// `%XX` undone: the router hands on the path as it came.
    private static func unescaped(_ text: String) -> String {
        var octets: [UInt8] = []
        var rest = text.utf8[...]
        while let octet = rest.popFirst() {
            let digits = rest.prefix(2)
            if octet == 0x25, digits.count == 2,
                let value = UInt8(String(decoding: digits, as: UTF8.self), radix: 16)
            {
                octets.append(value)
                rest = rest.dropFirst(2)
            } else {
                octets.append(octet)
            }
        }
        return String(decoding: octets, as: UTF8.self)
    }
}
