internal import CCurl
package import TransportSecurity

/// Posts JSON to servers that the operator has named, over connections that stay open. It blocks, and belongs to one thread.
package final class JSONSession {
    package static let answerOctetsLongest = 8 << 20

    private let handle: CurlHandle?

    /// The files are in PEM. libcurl reads them for each new connection.
    package init(authoritiesFile: String?, certificateFile: String?, keyFile: String?, timeout: Duration) {
        handle = CurlHandle(
            authoritiesFile: authoritiesFile, timeout: timeout, answerOctetsLongest: Self.answerOctetsLongest)
        handle?.setUploadType("application/json")
        // With HTTP/2 a timeout ends only the request, and libcurl would use a dead connection again.
        handle?.set(CURLOPT_HTTP_VERSION, Int(CURL_HTTP_VERSION_1_1))
        if let certificateFile { handle?.set(CURLOPT_SSLCERT, certificateFile) }
        if let keyFile { handle?.set(CURLOPT_SSLKEY, keyFile) }
    }

    /// If a kept connection has died, libcurl sends the request again. So a request must be safe to repeat.
    package func post(_ body: [UInt8], to url: String) throws(WebError) -> WebAnswer {
        guard let handle else { throw .notTried }
        handle.set(CURLOPT_URL, url)
        handle.setUpload(body)
        return try handle.perform(isDetailed: true).get()
    }
}
