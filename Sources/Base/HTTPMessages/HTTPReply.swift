/// A response with its whole body.
package struct HTTPReply: Sendable, Equatable {
    private static let reasons = [
        200: "OK", 400: "Bad Request", 401: "Unauthorized", 403: "Forbidden", 404: "Not Found",
        405: "Method Not Allowed", 409: "Conflict", 413: "Content Too Large", 415: "Unsupported Media Type",
        422: "Unprocessable Content", 429: "Too Many Requests", 431: "Request Header Fields Too Large",
        500: "Internal Server Error", 503: "Service Unavailable",
    ]

    package static let continueOctets = Array("HTTP/1.1 100 Continue\r\n\r\n".utf8)

    package var status: Int
    /// Whole lines without CRLF. They must not contain text from a request.
    package var fields: [String]
    package var body: [UInt8]

    package init(_ status: Int = 200, type: String = "application/json", body: [UInt8]) {
        self.status = status
        fields = ["Content-Type: \(type)"]
        self.body = body
    }

    package func octets(isLast: Bool) -> [UInt8] {
        let lines =
            ["HTTP/1.1 \(status) \(Self.reasons[status] ?? "")", "Content-Length: \(body.count)"] + fields
            + (isLast ? ["Connection: close"] : [])
        return Array((lines.joined(separator: "\r\n") + "\r\n\r\n").utf8) + body
    }
}
