import FoundationEssentials
import Pacing

/// The requests of `GrantMachine` and their answers, in the JSON form of etcd's v3 API.
///
/// Octets are base64, and 64-bit numbers are strings. A field with its default value is missing.
struct EtcdMessages {
    /// Why an answer cannot be used.
    struct Refusal: Error, Equatable, CustomStringConvertible {
        var description: String
    }

    /// gRPC's code for "not found".
    private static let notFound = 5

    /// It ends with a slash.
    let prefix: String

    func post(for request: GrantMachine.Request) -> (path: String, body: String) {
        switch request {
        case .createLease(let seconds): ("/v3/lease/grant", #"{"TTL":"\#(seconds)"}"#)
        case .renewLease(let id): ("/v3/lease/keepalive", #"{"ID":"\#(id)"}"#)
        case .revokeLease(let id): ("/v3/lease/revoke", #"{"ID":"\#(id)"}"#)
        case .read(let folders): transaction(folders.map { #"{"request_range":{\#(range($0))}}"# })
        case .write(let writes): transaction(writes.map(operation))
        }
    }

    func answer(to request: GrantMachine.Request, from body: [UInt8]) throws(Refusal) -> GrantMachine.Answer {
        guard let reply = try? JSONDecoder().decode(Reply.self, from: Data(body)) else {
            throw Refusal(
                description: "the answer is not from etcd's v3 API: "
                    + String(decoding: body.prefix(100), as: UTF8.self))
        }
        if case .revokeLease = request, reply.header != nil || reply.code == Self.notFound { return .noLease }
        if let message = reply.message { throw Refusal(description: message) }
        guard let answer = answer(to: request, from: reply) else {
            throw Refusal(description: "the answer is incomplete")
        }
        return answer
    }

    private func answer(to request: GrantMachine.Request, from reply: Reply) -> GrantMachine.Answer? {
        switch request {
        case .createLease: return reply.ID.flatMap { Int64($0) }.map { .lease($0) }
        case .renewLease(let id):
            return reply.result.map { $0.TTL.flatMap { Int($0) } ?? 0 > 0 ? .lease(id) : .noLease }
        case .revokeLease: return nil
        case .read(let folders):
            let ranges = reply.responses?.compactMap(\.response_range) ?? []
            guard ranges.count == folders.count, let revision = reply.header?.revision.flatMap({ Int64($0) })
            else { return nil }
            return .records(ranges.map { ($0.kvs ?? []).map(record) }, revision: revision)
        case .write(let writes):
            let results = reply.responses?.compactMap(\.response_txn) ?? []
            return results.count == writes.count ? .written(results.map { $0.succeeded ?? false }) : nil
        }
    }

    private func record(_ pair: Reply.Pair) -> GrantRecord {
        GrantRecord(
            name: String(decoding: pair.key.dropFirst(prefix.utf8.count), as: UTF8.self),
            value: Array(pair.value ?? Data()),
            revision: Int64(pair.mod_revision) ?? 0)
    }

    private func transaction(_ operations: [String]) -> (String, String) {
        ("/v3/kv/txn", #"{"success":[\#(operations.joined(separator: ","))]}"#)
    }

    /// A comparison over a range holds if it holds for each key. An empty range has the revision 0.
    private func operation(_ write: GrantWrite) -> String {
        let key = #""key":"\#(base64((prefix + write.name).utf8))""#
        let change =
            write.value.map { #""request_put":{\#(key),"value":"\#(base64($0))","lease":"\#(write.lease)"}"# }
            ?? #""request_delete_range":{\#(key)}"#
        let condition =
            #"\#(range(write.guarded)),"target":"MOD","result":"LESS","mod_revision":"\#(write.revision &+ 1)""#
        return #"{"request_txn":{"compare":[{\#(condition)}],"success":[{\#(change)}]}}"#
    }

    /// All keys that begin with the name. UTF-8 never has the octet 255.
    private func range(_ name: String) -> String {
        let start = Array((prefix + name).utf8)
        return #""key":"\#(base64(start))","range_end":"\#(base64(start + [255]))""#
    }

    private func base64(_ octets: some Sequence<UInt8>) -> String { Data(octets).base64EncodedString() }
}

// swift-format-ignore: AlwaysUseLowerCamelCase
private struct Reply: Decodable {
    struct Header: Decodable { var revision: String? }
    struct Lease: Decodable { var TTL: String? }
    struct Range: Decodable { var kvs: [Pair]? }
    struct Transaction: Decodable { var succeeded: Bool? }

    struct Pair: Decodable {
        var key: Data
        var value: Data?
        var mod_revision: String
    }

    struct Response: Decodable {
        var response_range: Range?
        var response_txn: Transaction?
    }

    var header: Header?
    var ID: String?
    var result: Lease?
    var responses: [Response]?
    var code: Int?
    var message: String?
}
