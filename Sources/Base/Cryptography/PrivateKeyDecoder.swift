internal import COpenSSL
import Synchronization

/// Reads private keys with decoders that are set up once.
///
/// `PEM_read_bio_PrivateKey` of OpenSSL 3.0 sets them up for each key, which takes twenty times as long as the decoding.
struct PrivateKeyDecoder: ~Copyable {
    private static let rsa = Mutex(PrivateKeyDecoder(keyType: "RSA"))
    /// Slower, because it tries each algorithm in turn.
    private static let general = Mutex(PrivateKeyDecoder(keyType: nil))

    /// The context keeps this address, and writes each key to it (OSSL_DECODER_CTX_new_for_pkey(3)).
    private let result = UnsafeMutablePointer<OpaquePointer?>.allocate(capacity: 1)
    private let context: OpaquePointer?

    private init(keyType: String?) {
        result.initialize(to: nil)
        // The context does not copy this name, so it must not be a temporary C string.
        let inputType: StaticString = "DER"
        context = OSSL_DECODER_CTX_new_for_pkey(
            result, inputType.utf8Start, nil, keyType, OSSL_KEYMGMT_SELECT_KEYPAIR, nil, nil)
    }

    deinit {
        OSSL_DECODER_CTX_free(context)
        result.deallocate()
    }

    /// The first private key in the text, unless it has a password. The caller frees it.
    static func key(inPEM text: [UInt8]) -> OpaquePointer? {
        guard let der = der(inPEM: text) else { return nil }
        let address = rsa.withLock { $0.decode(der) } ?? general.withLock { $0.decode(der) }
        return address.flatMap(OpaquePointer.init(bitPattern:))
    }

    /// Returns the key's address, because a pointer cannot leave a `Mutex`.
    private func decode(_ der: [UInt8]) -> Int? {
        der.withUnsafeBufferPointer { octets in
            var (position, count) = (octets.baseAddress, octets.count)
            OSSL_DECODER_from_data(context, &position, &count)
            return result.pointee.take().map { Int(bitPattern: $0) }
        }
    }

    private static func der(inPEM text: [UInt8]) -> [UInt8]? {
        text.withUnsafeBytes { octets in
            guard !octets.isEmpty,
                let memory = BIO_new_mem_buf(octets.baseAddress, CInt(clamping: octets.count))
            else { return nil }
            defer { BIO_free(memory) }
            var start: UnsafeMutablePointer<UInt8>?
            var count = 0
            // Without this callback, OpenSSL would ask for the password on the terminal.
            guard
                PEM_bytes_read_bio(
                    &start, &count, nil, PEM_STRING_EVP_PKEY, memory, { _, _, _, _ in -1 }, nil) == 1
            else { return nil }
            defer { CRYPTO_clear_free(start, count, nil, 0) }
            return Array(UnsafeBufferPointer(start: start, count: count))
        }
    }
}
