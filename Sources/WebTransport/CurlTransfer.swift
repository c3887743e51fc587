internal import CCurl
import Glibc
import MailValues
import TransportSecurity

/// One easy handle with its request. It belongs to one thread.
final class CurlTransfer {
    private static let isLibraryReady = chappe_curl_global_init() == CURLE_OK

    private let handle: UnsafeMutableRawPointer
    private let request: WebRequest
    private let isAborted: () -> Bool
    /// libcurl does not copy lists.
    private var lists: [UnsafeMutablePointer<curl_slist>] = []
    private var body: [UInt8] = []
    private var isSetUp = true

    /// Nil if libcurl lacks memory, or refuses an option.
    init?(_ request: WebRequest, authoritiesFile: String?, userAgent: String, isAborted: @escaping () -> Bool)
    {
        guard Self.isLibraryReady, let handle = curl_easy_init() else { return nil }
        self.handle = handle
        self.request = request
        self.isAborted = isAborted
        setDestination()
        setUpload()
        setCallbacks()
        set(CURLOPT_USERAGENT, userAgent)
        if let authoritiesFile {
            set(CURLOPT_CAINFO, authoritiesFile)
            check(chappe_curl_set_pointer(handle, CURLOPT_CAPATH, nil))
        }
        guard isSetUp else { return nil }
    }

    deinit {
        curl_easy_cleanup(handle)
        for list in lists { curl_slist_free_all(list) }
    }

    func perform() -> Result<WebAnswer, WebError> {
        let text = UnsafeMutablePointer<CChar>.allocate(capacity: Int(CURL_ERROR_SIZE))
        text.initialize(repeating: 0, count: Int(CURL_ERROR_SIZE))
        defer {
            _ = chappe_curl_set_pointer(handle, CURLOPT_ERRORBUFFER, nil)
            text.deallocate()
        }
        _ = chappe_curl_set_pointer(handle, CURLOPT_ERRORBUFFER, text)
        let code = curl_easy_perform(handle)
        switch code {
        case CURLE_OK: return .success(answer)
        case CURLE_ABORTED_BY_CALLBACK, CURLE_OUT_OF_MEMORY, CURLE_FAILED_INIT, CURLE_SSL_CACERT_BADFILE:
            return .failure(.notTried)
        case CURLE_COULDNT_CONNECT where [EMFILE, ENFILE].contains(chappe_curl_system_error(handle)):
            return .failure(.notTried)
        case CURLE_PEER_FAILED_VERIFICATION:
            return .failure(.certificateRefused(detail: String(cString: text)))
        case CURLE_WRITE_ERROR:
            return .failure(.failed(detail: "the answer is longer than \(request.answerOctetsLongest) bytes"))
        default: return .failure(.failed(detail: String(cString: curl_easy_strerror(code))))
        }
    }

    private var answer: WebAnswer {
        let type = chappe_curl_content_type(handle).map { String(cString: $0) } ?? ""
        return WebAnswer(
            status: chappe_curl_status(handle),
            mediaType: type.prefix { $0 != ";" && $0 != " " }.lowercased(),
            body: body)
    }

    // MARK: Options

    private func setDestination() {
        let addresses = request.addresses.map { $0.isV4 ? "\($0)" : "[\($0)]" }.joined(separator: ",")
        isSetUp = !addresses.isEmpty
        set(CURLOPT_URL, request.url.description)
        set(CURLOPT_RESOLVE, list: ["\(request.url.host):\(request.url.port):\(addresses)"])
        // A proxy from the environment would look the name up itself, and could reach internal hosts.
        set(CURLOPT_PROXY, "")
        set(CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2))
        set(CURLOPT_TIMEOUT_MS, Int(request.timeout.wholeMilliseconds))
        set(CURLOPT_NOSIGNAL, 1)
    }

    private func setUpload() {
        guard let upload = request.upload else { return }
        set(CURLOPT_POSTFIELDSIZE, upload.octets.count)
        check(chappe_curl_set_pointer(handle, CURLOPT_COPYPOSTFIELDS, upload.octets))
        set(CURLOPT_HTTPHEADER, list: ["Content-Type: \(upload.type)", "Expect:"])
    }

    private func setCallbacks() {
        let context = Unmanaged.passUnretained(self).toOpaque()
        check(chappe_curl_set_pointer(handle, CURLOPT_WRITEDATA, context))
        check(chappe_curl_set_pointer(handle, CURLOPT_XFERINFODATA, context))
        check(
            chappe_curl_set_writer(handle) { data, _, count, context in
                let transfer = Unmanaged<CurlTransfer>.fromOpaque(context!).takeUnretainedValue()
                guard transfer.body.count + count <= transfer.request.answerOctetsLongest else { return 0 }
                transfer.body += UnsafeRawBufferPointer(start: data, count: count)
                return count
            })
        check(
            chappe_curl_set_progress(handle) { context, _, _, _, _ in
                Unmanaged<CurlTransfer>.fromOpaque(context!).takeUnretainedValue().isAborted() ? 1 : 0
            })
        set(CURLOPT_NOPROGRESS, 0)
    }

    private func set(_ option: CURLoption, _ value: Int) {
        check(chappe_curl_set_number(handle, option, value))
    }

    /// libcurl copies the text.
    private func set(_ option: CURLoption, _ text: String) {
        check(text.withCString { chappe_curl_set_pointer(handle, option, $0) })
    }

    private func set(_ option: CURLoption, list items: [String]) {
        guard let list = curl_slist_append(nil, items[0]) else { return check(CURLE_OUT_OF_MEMORY) }
        lists.append(list)
        for item in items.dropFirst() where curl_slist_append(list, item) == nil { isSetUp = false }
        check(chappe_curl_set_pointer(handle, option, list))
    }

    private func check(_ code: CURLcode) { isSetUp = isSetUp && code == CURLE_OK }
}
