package import MailValues

/// The HTTP response to a request.
package struct InjectAnswer: Sendable, Equatable {
    package static let path = "/api/inject/v1"
    private static let reasons = [
        200: "OK", 400: "Bad Request", 401: "Unauthorized", 403: "Forbidden", 404: "Not Found",
        405: "Method Not Allowed", 413: "Content Too Large", 415: "Unsupported Media Type",
        422: "Unprocessable Content", 431: "Request Header Fields Too Large", 503: "Service Unavailable",
    ]
    private static let fields = [
        401: "WWW-Authenticate: Basic realm=\"chappe\"\r\nWWW-Authenticate: Bearer\r\n",
        405: "Allow: POST\r\n",
        503: "Retry-After: 30\r\n",
    ]

    package let status: Int
    package let body: String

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
        let head =
            "HTTP/1.1 \(status) \(Self.reasons[status] ?? "")\r\nContent-Type: application/json\r\n"
            + "Content-Length: \(body.utf8.count)\r\n\(Self.fields[status] ?? "")"
        return Array((head + (isLast ? "Connection: close\r\n\r\n" : "\r\n") + body).utf8)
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
