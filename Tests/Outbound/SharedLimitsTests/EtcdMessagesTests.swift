import Testing

@testable import Pacing
@testable import SharedLimits

/// The answers are those of etcd 3.4, with shorter headers.
@Suite("The JSON of etcd")
struct EtcdMessagesTests {
    private let messages = EtcdMessages(prefix: "c/")
    private static let write = GrantWrite(name: "a/p", value: [0x31], guarded: "a/", revision: 7, lease: 9)

    @Test("a write holds only if nothing in its range has changed since the read")
    func condition() {
        #expect(
            messages.post(for: .write([Self.write])).body
                == #"{"success":[{"request_txn":{"compare":[{"key":"Yy9hLw==","range_end":"Yy9hL/8=","target":"MOD","result":"LESS","#
                + #""mod_revision":"8"}],"success":[{"request_put":{"key":"Yy9hL3A=","value":"MQ==","lease":"9"}}]}}]}"#
        )
    }

    private static let answers: [(GrantMachine.Request, String, GrantMachine.Answer)] = [
        (.createLease(seconds: 5), #"{"header":{"revision":"1"},"ID":"42","TTL":"5"}"#, .lease(42)),
        (.renewLease(42), #"{"result":{"header":{"revision":"1"},"ID":"42","TTL":"5"}}"#, .lease(42)),
        (.renewLease(42), #"{"result":{"header":{"revision":"1"},"ID":"42"}}"#, .noLease),
        (.revokeLease(42), #"{"header":{"revision":"1"}}"#, .noLease),
        (
            .revokeLease(42),
            #"{"error":"lease not found","message":"etcdserver: requested lease not found","code":5}"#,
            .noLease
        ),
        (
            .read(["a/", "b/"]),
            #"{"header":{"revision":"8"},"succeeded":true,"responses":[{"response_range":{"kvs":[{"key":"Yy9hL3A=","#
                + #""mod_revision":"8"}],"count":"1"}},{"response_range":{"header":{"revision":"8"}}}]}"#,
            .records([[GrantRecord(name: "a/p", value: [], revision: 8)], []], revision: 8)
        ),
        (
            .write([write, write]),
            #"{"succeeded":true,"responses":[{"response_txn":{"header":{}}},{"response_txn":{"succeeded":true}}]}"#,
            .written([false, true])
        ),
    ]

    @Test("an answer is read, also where etcd leaves a default out", arguments: answers)
    func answer(request: GrantMachine.Request, body: String, expected: GrantMachine.Answer) throws {
        #expect(try messages.answer(to: request, from: Array(body.utf8)) == expected)
    }

    @Test(
        "an error, or an answer from something else, is never taken for an empty range",
        arguments: [
            (#"{"message":"etcdserver: no leader","code":14}"#, "etcdserver: no leader"),
            ("{}", "the answer is incomplete"),
            ("404 page not found", "the answer is not from etcd's v3 API: 404 page not found"),
        ])
    func refusal(body: String, text: String) {
        #expect(throws: EtcdMessages.Refusal(description: text)) {
            try messages.answer(to: .read(["a/"]), from: Array(body.utf8))
        }
    }
}
