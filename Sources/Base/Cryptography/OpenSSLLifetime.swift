internal import COpenSSL

/// How long OpenSSL's shared data exists.
package enum OpenSSLLifetime {
    /// Call it before any other use of OpenSSL.
    ///
    /// † By default, `exit` frees that data. A thread that is still running then crashes the process (OPENSSL_init_crypto(3)).
    package static func extendPastExit() { OPENSSL_init_crypto(UInt64(OPENSSL_INIT_NO_ATEXIT), nil) }
}
