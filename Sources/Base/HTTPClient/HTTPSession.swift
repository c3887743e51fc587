internal import CCurl
import Glibc
import MailValues
package import TransportSecurity

/// Sends one request at a time with libcurl, over connections that stay open. It blocks.
///
/// libcurl lets a handle pass between threads, if one uses it at a time. Any thread may call `wake`.
package final class HTTPSession: @unchecked Sendable {
    private static let isLibraryReady = chappe_curl_global_init() == CURLE_OK
    private static let checkMilliseconds: CInt = 250
    /// A dropped body is still read, so that the connection can be used again. This much silence ends the wait for it.
    private static let droppedBodyPatience = Duration.seconds(2)
    /// A busy connection must not stay at an address from which the server's name has moved.
    private static let connectionSecondsLongest = 120

    private let raw = isLibraryReady ? curl_easy_init() : nil
    private let multi = isLibraryReady ? curl_multi_init() : nil
    private let files: (authorities: String?, certificate: String?, key: String?)
    private let errorText = UnsafeMutablePointer<CChar>.allocate(capacity: Int(CURL_ERROR_SIZE))
    /// libcurl does not copy lists.
    private var lists: [UnsafeMutablePointer<curl_slist>?] = []
    private var transfer: (call: HTTPCall, nextPiece: Int, unsent: ArraySlice<UInt8>, body: [UInt8])!
    private var code = CURLE_OK

    /// The files are in PEM, and libcurl reads them for each new connection.
    ///
    /// - Parameter authoritiesFile: The only CA certificates to trust. Nil means those of the system.
    package init(authoritiesFile: String? = nil, certificateFile: String? = nil, keyFile: String? = nil) {
        files = (authoritiesFile, certificateFile, keyFile)
    }

    deinit {
        curl_easy_cleanup(raw)
        curl_multi_cleanup(multi)
        errorText.deallocate()
    }

    /// Whether the last request failed before it was sent, or because its connection ended.
    package var couldNotConnect: Bool { code == CURLE_COULDNT_CONNECT }
    package var lostConnection: Bool {
        [CURLE_GOT_NOTHING, CURLE_SEND_ERROR, CURLE_RECV_ERROR].contains(code)
    }

    /// If a kept connection has died, libcurl sends the request again.
    ///
    /// - Parameter goesOn: Called after traffic, after `wake`, and four times a second. False ends the request.
    package func send(
        _ call: HTTPCall, goesOn: (_ hadTraffic: Bool) -> Bool = { _ in true }
    ) throws(WebError) -> WebAnswer {
        guard raw != nil, multi != nil else { throw .notTried }
        (transfer, code, errorText[0]) = ((call, 0, [], []), CURLE_OK, 0)
        defer {
            curl_multi_remove_handle(multi, raw)
            curl_easy_reset(raw)
            for list in exchange(&lists, with: []) { curl_slist_free_all(list) }
            transfer = nil
        }
        setOptions(for: call)
        setCallbacks()
        guard code == CURLE_OK, curl_multi_add_handle(multi, raw) == CURLM_OK else { throw .notTried }
        var (count, lastTraffic) = (CInt(0), ContinuousClock.now)
        // The status is enough, also if the server then stalls or closes the connection.
        var isAnswered: Bool { call.dropsAnswer && chappe_curl_status(raw) >= 200 }
        while curl_multi_perform(multi, &count) == CURLM_OK, count > 0 {
            guard curl_multi_poll(multi, nil, 0, Self.checkMilliseconds, &count) == CURLM_OK,
                goesOn(count > 0)
            else { throw .notTried }
            if count > 0 { lastTraffic = .now }
            if isAnswered, lastTraffic + Self.droppedBodyPatience < .now { break }
        }
        code =
            curl_multi_info_read(multi, &count)?.pointee.data.result
            ?? (isAnswered ? CURLE_OK : CURLE_OUT_OF_MEMORY)
        let (status, wait) = (chappe_curl_status(raw), chappe_curl_retry_after(raw))
        guard code == CURLE_OK || isAnswered else { throw failure(of: call) }
        let type = chappe_curl_content_type(raw).map { String(cString: $0) } ?? ""
        var answer = WebAnswer(
            status: status, mediaType: type.prefix { $0 != ";" && $0 != " " }.lowercased(),
            body: transfer.body)
        // libcurl also reports zero for a field that is missing or invalid.
        var field: UnsafeMutablePointer<curl_header>?
        curl_easy_header(raw, "Retry-After", 0, CUnsignedInt(CURLH_HEADER), -1, &field)
        let text = field.map { String(cString: $0.pointee.value) } ?? ""
        if wait > 0 || Int(text) == 0 || curl_getdate(text, nil) >= 0 {
            answer.retryAfter = .seconds(max(wait, 0))
        }
        return answer
    }

    func wake() { curl_multi_wakeup(multi) }

    private func failure(of call: HTTPCall) -> WebError {
        let (text, cause) = (String(cString: errorText), couldNotConnect ? chappe_curl_system_error(raw) : 0)
        return switch code {
        case CURLE_WRITE_ERROR: .failed(detail: "the answer is longer than \(call.answerOctetsLongest) bytes")
        case CURLE_ABORTED_BY_CALLBACK: .failed(detail: "the message cannot be read")
        case CURLE_PEER_FAILED_VERIFICATION: .certificateRefused(detail: text)
        case _ where call.stranger == nil && cause != 0:
            .failed(
                detail:
                    "\(call.socketPath == nil ? text : "cannot connect") (\(String(cString: strerror(cause))))"
            )
        case _ where call.stranger == nil && !text.isEmpty: .failed(detail: text)
        case CURLE_OUT_OF_MEMORY, CURLE_FAILED_INIT, CURLE_SSL_CACERT_BADFILE: .notTried
        case _ where cause == EMFILE || cause == ENFILE: .notTried
        default: .failed(detail: String(cString: curl_easy_strerror(code)))
        }
    }

    // MARK: Options

    private func setOptions(for call: HTTPCall) {
        // A proxy from the environment would look the name up itself, and could reach internal hosts.
        let texts: [(CURLoption, String?)] = [
            (CURLOPT_URL, call.url), (CURLOPT_PROXY, ""), (CURLOPT_PROTOCOLS_STR, "http,https"),
            (CURLOPT_CUSTOMREQUEST, call.method), (CURLOPT_UNIX_SOCKET_PATH, call.socketPath),
            (CURLOPT_CAINFO, files.authorities), (CURLOPT_SSLCERT, files.certificate),
            (CURLOPT_SSLKEY, files.key),
        ]
        for case (let option, let text?) in texts { text.withCString { set(option, pointer: $0) } }
        if files.authorities != nil {
            set(CURLOPT_CAPATH, pointer: nil)
            set(CURLOPT_CA_CACHE_TIMEOUT, 0)
        } else {
            // Debian keeps this folder equal to its bundle. Reading the bundle would cost each connection 100 ms.
            set(CURLOPT_CAINFO, pointer: nil)
            "/etc/ssl/certs".withCString { set(CURLOPT_CAPATH, pointer: $0) }
        }
        // Without QUICK_EXIT, a request that has timed out waits for the system's resolver.
        for option in [CURLOPT_NOSIGNAL, CURLOPT_PATH_AS_IS, CURLOPT_QUICK_EXIT] { set(option, 1) }
        set(CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2))
        // With HTTP/2 a timeout ends only the request, and libcurl would use a dead connection again.
        set(CURLOPT_HTTP_VERSION, Int(CURL_HTTP_VERSION_1_1))
        if let timeout = call.timeout { set(CURLOPT_TIMEOUT_MS, max(1, Int(timeout.wholeMilliseconds))) }
        set(CURLOPT_MAXAGE_CONN, Int(call.idleLongest.components.seconds))
        set(CURLOPT_MAXLIFETIME_CONN, Self.connectionSecondsLongest)
        set(CURLOPT_HTTPHEADER, list: call.fieldLines)
        if let stranger = call.stranger { set(CURLOPT_RESOLVE, list: [stranger]) }
        if let body = call.body {
            set(CURLOPT_POSTFIELDSIZE, body.count)
            set(CURLOPT_COPYPOSTFIELDS, pointer: body)
        } else if call.pieces != nil {
            set(CURLOPT_POST, 1)
        }
    }

    private func setCallbacks() {
        set(CURLOPT_ERRORBUFFER, pointer: errorText)
        set(CURLOPT_WRITEDATA, pointer: Unmanaged.passUnretained(self).toOpaque())
        set(CURLOPT_READDATA, pointer: Unmanaged.passUnretained(self).toOpaque())
        chappe_curl_set_callback(raw, CURLOPT_WRITEFUNCTION) { data, _, count, context in
            let session = Unmanaged<HTTPSession>.fromOpaque(context!).takeUnretainedValue()
            guard !session.transfer.call.dropsAnswer else { return count }
            guard session.transfer.body.count + count <= session.transfer.call.answerOctetsLongest else {
                return 0
            }
            session.transfer.body += UnsafeRawBufferPointer(start: data, count: count)
            return count
        }
        chappe_curl_set_callback(raw, CURLOPT_READFUNCTION) { data, _, count, context in
            Unmanaged<HTTPSession>.fromOpaque(context!).takeUnretainedValue().fill(
                .init(start: data, count: count))
        }
    }

    private func fill(_ buffer: UnsafeMutableRawBufferPointer) -> Int {
        while transfer.unsent.isEmpty, let pieces = transfer.call.pieces, transfer.nextPiece < pieces.count {
            guard let piece = pieces.read(transfer.nextPiece) else { return Int(CURL_READFUNC_ABORT) }
            (transfer.unsent, transfer.nextPiece) = (piece[...], transfer.nextPiece + 1)
        }
        let part = transfer.unsent.prefix(buffer.count)
        buffer.copyBytes(from: part)
        transfer.unsent = transfer.unsent.dropFirst(part.count)
        return part.count
    }

    private func set(_ option: CURLoption, list items: [String]) {
        var list: UnsafeMutablePointer<curl_slist>?
        for item in items {
            if let longer = curl_slist_append(list, item) {
                list = longer
            } else {
                code = CURLE_OUT_OF_MEMORY
            }
        }
        lists.append(list)
        set(option, pointer: list)
    }

    private func set(_ option: CURLoption, _ value: Int) {
        if code == CURLE_OK { code = chappe_curl_set_number(raw, option, value) }
    }

    private func set(_ option: CURLoption, pointer: UnsafeRawPointer?) {
        if code == CURLE_OK { code = chappe_curl_set_pointer(raw, option, pointer) }
    }
}
