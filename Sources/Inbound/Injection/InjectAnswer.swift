package import HTTPMessages
package import MailValues

/// The HTTP response to a request.
package struct InjectAnswer: Sendable, Equatable {
    package static let path = "/api/inject/v1"
    private static let fields = [
        401: ["WWW-Authenticate: Basic realm=\"chappe\"", "WWW-Authenticate: Bearer realm=\"chappe\""],
        405: ["Allow: POST"],
        409: ["Retry-After: 5"],
        503: ["Retry-After: 30"],
    ]

    package let status: Int
    package let body: String
    /// It is the stored answer to an earlier request with the same `Idempotency-Key`.
    package var isReplayed = false

    package init(_ error: RequestError) {
        status = error.status
        body = Self.json(successCount: 0, failed: [], errors: [error.description], results: [])
    }

    /// The last word of a positive reply is the id of the message.
    ///
    /// As with KumoMTA, the status is 200 also if recipients have failed. It is 503 if all should be sent again.
    package init(_ replies: [(email: String, reply: Reply)]) {
        let failed = replies.filter { !$0.reply.isPositive }
        status = replies.allSatisfy(\.reply.isTransient) ? 503 : 200
        let results = replies.map { email, reply in
            let outcome =
                reply.isPositive
                ? #""id":\#(JSON.quoted(String(reply.text.split(separator: " ").last ?? "")))"#
                : #""reply":\#(JSON.quoted(reply.description)),"temporary":\#(reply.isTransient)"#
            return #"{"email":\#(JSON.quoted(email)),\#(outcome)}"#
        }
        body = Self.json(
            successCount: replies.count - failed.count, failed: failed.map(\.email),
            errors: failed.map { "\($0): \($1)" }, results: results)
    }

    package func octets(isLast: Bool) -> [UInt8] {
        var reply = HTTPReply(status, body: Array(body.utf8))
        reply.fields += Self.fields[status] ?? []
        if isReplayed { reply.fields.append("Idempotent-Replayed: true") }
        return reply.octets(isLast: isLast)
    }

    private static func json(
        successCount: Int, failed: [String], errors: [String], results: [String]
    ) -> String {
        let lists = [failed.map(JSON.quoted), errors.map(JSON.quoted), results].map {
            $0.joined(separator: ",")
        }
        return
            #"{"success_count":\#(successCount),"fail_count":\#(failed.count),"failed_recipients":[\#(lists[0])],"#
            + #""errors":[\#(lists[1])],"results":[\#(lists[2])]}"# + "\n"
    }
}
