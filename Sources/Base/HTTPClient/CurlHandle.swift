internal import CCurl
import Glibc
import MailValues
import TransportSecurity

/// One easy handle. It belongs to one thread, and keeps its connection open between requests.
final class CurlHandle {
    private static let isLibraryReady = chappe_curl_global_init() == CURLE_OK

    private let raw: UnsafeMutableRawPointer
    private let answerOctetsLongest: Int
    private let isAborted: () -> Bool
    /// libcurl does not copy lists.
    private var lists: [UnsafeMutablePointer<curl_slist>] = []
    private var body: [UInt8] = []
    private var isSetUp = true

    /// Nil if libcurl lacks memory.
    ///
    /// - Parameter authoritiesFile: The only CA certificates to trust, in PEM. Nil means those of the system.
    init?(
        authoritiesFile: String?, timeout: Duration, answerOctetsLongest: Int,
        isAborted: @escaping () -> Bool = { false }
    ) {
        guard Self.isLibraryReady, let raw = curl_easy_init() else { return nil }
        (self.raw, self.answerOctetsLongest, self.isAborted) = (raw, answerOctetsLongest, isAborted)
        setCallbacks()
        // A proxy from the environment would look the name up itself, and could reach internal hosts.
        set(CURLOPT_PROXY, "")
        set(CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2))
        set(CURLOPT_TIMEOUT_MS, Int(timeout.wholeMilliseconds))
        set(CURLOPT_NOSIGNAL, 1)
        if let authoritiesFile {
            set(CURLOPT_CAINFO, authoritiesFile)
            check(chappe_curl_set_pointer(raw, CURLOPT_CAPATH, nil))
        }
    }

    deinit {
        curl_easy_cleanup(raw)
        for list in lists { curl_slist_free_all(list) }
    }

    /// - Parameter isDetailed: Whether an error has libcurl's full text, which can quote the server.
    func perform(isDetailed: Bool = false) -> Result<WebAnswer, WebError> {
        guard isSetUp else { return .failure(.notTried) }
        let text = UnsafeMutablePointer<CChar>.allocate(capacity: Int(CURL_ERROR_SIZE))
        text.initialize(repeating: 0, count: Int(CURL_ERROR_SIZE))
        defer {
            _ = chappe_curl_set_pointer(raw, CURLOPT_ERRORBUFFER, nil)
            text.deallocate()
        }
        _ = chappe_curl_set_pointer(raw, CURLOPT_ERRORBUFFER, text)
        body = []
        let code = curl_easy_perform(raw)
        switch code {
        case CURLE_OK: return .success(answer)
        case CURLE_WRITE_ERROR:
            return .failure(.failed(detail: "the answer is longer than \(answerOctetsLongest) bytes"))
        case CURLE_PEER_FAILED_VERIFICATION:
            return .failure(.certificateRefused(detail: String(cString: text)))
        case _ where isDetailed && text[0] != 0: return .failure(.failed(detail: String(cString: text)))
        case CURLE_ABORTED_BY_CALLBACK, CURLE_OUT_OF_MEMORY, CURLE_FAILED_INIT, CURLE_SSL_CACERT_BADFILE:
            return .failure(.notTried)
        case CURLE_COULDNT_CONNECT where [EMFILE, ENFILE].contains(chappe_curl_system_error(raw)):
            return .failure(.notTried)
        default: return .failure(.failed(detail: String(cString: curl_easy_strerror(code))))
        }
    }

    private var answer: WebAnswer {
        let type = chappe_curl_content_type(raw).map { String(cString: $0) } ?? ""
        return WebAnswer(
            status: chappe_curl_status(raw), mediaType: type.prefix { $0 != ";" && $0 != " " }.lowercased(),
            body: body)
    }

    // MARK: Options

    /// Makes the request a POST.
    func setUpload(_ octets: [UInt8]) {
        set(CURLOPT_POSTFIELDSIZE, octets.count)
        check(chappe_curl_set_pointer(raw, CURLOPT_COPYPOSTFIELDS, octets))
    }

    func setUploadType(_ type: String) {
        set(CURLOPT_HTTPHEADER, list: ["Content-Type: \(type)", "Expect:"])
    }

    /// libcurl copies the text.
    func set(_ option: CURLoption, _ text: String) {
        check(text.withCString { chappe_curl_set_pointer(raw, option, $0) })
    }

    func set(_ option: CURLoption, list items: [String]) {
        guard let list = curl_slist_append(nil, items[0]) else { return check(CURLE_OUT_OF_MEMORY) }
        lists.append(list)
        for item in items.dropFirst() where curl_slist_append(list, item) == nil { isSetUp = false }
        check(chappe_curl_set_pointer(raw, option, list))
    }

    func set(_ option: CURLoption, _ value: Int) { check(chappe_curl_set_number(raw, option, value)) }

    private func setCallbacks() {
        let context = Unmanaged.passUnretained(self).toOpaque()
        check(chappe_curl_set_pointer(raw, CURLOPT_WRITEDATA, context))
        check(chappe_curl_set_pointer(raw, CURLOPT_XFERINFODATA, context))
        check(
            chappe_curl_set_writer(raw) { data, _, count, context in
                let handle = Unmanaged<CurlHandle>.fromOpaque(context!).takeUnretainedValue()
                guard handle.body.count + count <= handle.answerOctetsLongest else { return 0 }
                handle.body += UnsafeRawBufferPointer(start: data, count: count)
                return count
            })
        check(
            chappe_curl_set_progress(raw) { context, _, _, _, _ in
                Unmanaged<CurlHandle>.fromOpaque(context!).takeUnretainedValue().isAborted() ? 1 : 0
            })
        set(CURLOPT_NOPROGRESS, 0)
    }

    private func check(_ code: CURLcode) { isSetUp = isSetUp && code == CURLE_OK }
}
