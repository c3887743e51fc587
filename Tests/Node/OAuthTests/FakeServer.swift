import Foundation
import OAuth
import Synchronization
import TransportSecurity

/// An authorization server that records its requests. A URL without an answer fails.
final class FakeServer: Sendable {
    private let state = Mutex<(answers: [String: String], requests: [OAuthRequest])>(([:], []))

    var requests: [OAuthRequest] { state.withLock { $0.requests } }

    /// `$n` in the body becomes the number of the request.
    func answer(_ url: String, with body: String?) { state.withLock { $0.answers[url] = body } }

    func send(_ request: OAuthRequest) throws -> WebAnswer {
        try state.withLock { state in
            state.requests.append(request)
            guard let body = state.answers[request.url] else {
                throw WebError.failed(detail: "no connection")
            }
            let text = body.replacing("$n", with: "\(state.requests.count)")
            return WebAnswer(status: 200, mediaType: "application/json", body: Array(text.utf8))
        }
    }
}

func parameters(of url: String) -> [String: String] {
    (URLComponents(string: url)?.queryItems ?? []).reduce(into: [:]) { $0[$1.name] = $1.value }
}

extension OAuthRequest {
    subscript(name: String) -> String? { parameters(of: "?" + (form ?? ""))[name] }
}
