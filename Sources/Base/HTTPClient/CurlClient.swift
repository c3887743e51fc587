internal import CCurl
import MailValues
import Synchronization
import Threads
package import TransportSecurity

/// HTTPS with libcurl. Each request has a thread of its own, because requests are rare and may take seconds.
package final class CurlClient: WebClient {
    package static let requestsMost = 64

    private let authoritiesFile: String?
    private let userAgent: String
    private let state = Mutex((runningCount: 0, isClosed: false))

    /// - Parameter authoritiesFile: The only CA certificates to trust, in PEM. Nil means those of the system.
    package init(authoritiesFile: String?, userAgent: String) {
        self.authoritiesFile = authoritiesFile
        self.userAgent = userAgent
    }

    /// Running requests end within a second, and later ones at once.
    package func close() { state.withLock { $0.isClosed = true } }

    package func answer(to request: WebRequest) async throws(WebError) -> WebAnswer {
        let isAdmitted = state.withLock { state in
            guard !state.isClosed, state.runningCount < Self.requestsMost else { return false }
            state.runningCount += 1
            return true
        }
        guard isAdmitted else { throw .notTried }
        defer { state.withLock { $0.runningCount -= 1 } }
        let result: Result<WebAnswer, WebError> = await withCheckedContinuation { continuation in
            WorkerThread(name: "https") { continuation.resume(returning: self.result(of: request)) }.letGo()
        }
        return try result.get()
    }

    private func result(of request: WebRequest) -> Result<WebAnswer, WebError> {
        let handle = CurlHandle(
            authoritiesFile: authoritiesFile, timeout: request.timeout,
            answerOctetsLongest: request.answerOctetsLongest
        ) { self.state.withLock { $0.isClosed } }
        guard let handle, !request.addresses.isEmpty else { return .failure(.notTried) }
        let addresses = request.addresses.map { $0.isV4 ? "\($0)" : "[\($0)]" }.joined(separator: ",")
        handle.set(CURLOPT_URL, request.url.description)
        handle.set(CURLOPT_RESOLVE, list: ["\(request.url.host):\(request.url.port):\(addresses)"])
        handle.set(CURLOPT_USERAGENT, userAgent)
        if let upload = request.upload {
            handle.setUpload(upload.octets)
            handle.setUploadType(upload.type)
        }
        return handle.perform()
    }
}
