/// Requests to an ICAP server.
package enum ICAPRequest {
    package enum Method: String, Sendable {
        case respmod = "RESPMOD"
        case reqmod = "REQMOD"
    }

    /// RFC 3507 §4.10.1
    package static func options(_ address: ScannerAddress) -> [UInt8] {
        Array(head("OPTIONS", address, encapsulated: "null-body=0").utf8)
    }

    /// What precedes the chunks of a message, which is presented as an HTTP download or upload.
    ///
    /// - Parameter name: different for each message, because servers may cache results by URL.
    /// - Parameter isMessage: false for one file of a message.
    package static func scan(
        _ address: ScannerAddress, method: Method, name: String, isMessage: Bool = true
    ) -> [UInt8] {
        let file = isMessage ? "\(name).eml" : name
        let target = "http://mail.invalid/\(file) HTTP/1.1\r\nHost: mail.invalid\r\n"
        let type = "Content-Type: \(isMessage ? "message/rfc822" : "application/octet-stream")\r\n\r\n"
        let request = method == .respmod ? "GET \(target)\r\n" : "POST \(target)\(type)"
        let headers = method == .respmod ? "\(request)HTTP/1.1 200 OK\r\n\(type)" : request
        // RFC 3507 §4.4.1
        let body = method == .respmod ? "res-hdr=\(request.utf8.count), res-body" : "req-body"
        let offsets = "req-hdr=0, \(body)=\(headers.utf8.count)"
        return Array((head(method.rawValue, address, encapsulated: offsets) + headers).utf8)
    }

    /// A piece of the message. An empty one ends the message.
    package static func chunk(_ octets: ArraySlice<UInt8>) -> [UInt8] {
        var chunk = Array("\(String(octets.count, radix: 16))\r\n".utf8)
        chunk += octets
        chunk += "\r\n".utf8
        return chunk
    }

    private static func head(_ method: String, _ address: ScannerAddress, encapsulated: String) -> String {
        "\(method) \(address) ICAP/1.0\r\nHost: \(address.authority)\r\nUser-Agent: Chappe\r\n"
            + "Allow: 204\r\nEncapsulated: \(encapsulated)\r\n\r\n"
    }
}
