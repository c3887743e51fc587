internal import COpenSSL

/// The numbers of a private RSA key (RFC 8017 §3.2).
struct RSANumbers: ~Copyable {
    private let parameters: UnsafeMutablePointer<OSSL_PARAM>?
    /// Owns all numbers, and erases them at its end.
    private let context: OpaquePointer

    init(of key: OpaquePointer) {
        guard let context = BN_CTX_new() else { fatalError("no memory for a key") }
        BN_CTX_start(context)
        var parameters: UnsafeMutablePointer<OSSL_PARAM>?
        EVP_PKEY_todata(key, OSSL_KEYMGMT_SELECT_KEYPAIR, &parameters)
        self.parameters = parameters
        self.context = context
    }

    deinit {
        BN_CTX_end(context)
        BN_CTX_free(context)
        OSSL_PARAM_free(parameters)
    }

    var publicKey: [UInt8] { RSAKeyInfo.encode(modulus: octets("n"), exponent: octets("e")) }

    /// Whether n is the product of the primes, and e·d is 1 modulo each prime minus one.
    ///
    /// The other numbers only save time: OpenSSL verifies each result, and computes a wrong one again from d.
    /// But it cannot sign if the coefficient is much larger than its prime.
    var areConsistent: Bool {
        guard let modulus = number("n"), let exponent = number("e"), let secret = number("d"),
            let exponents = BN_CTX_get(context), let product = BN_CTX_get(context),
            let rest = BN_CTX_get(context), let coefficient = number("rsa-coefficient1"),
            let firstPrime = number("rsa-factor1"), BN_cmp(coefficient, firstPrime) < 0,
            BN_mul(exponents, exponent, secret, context) == 1, BN_set_word(product, 1) == 1
        else { return false }
        for index in 1... {
            guard let prime = number("rsa-factor\(index)") else { break }
            guard BN_mul(product, product, prime, context) == 1, BN_sub_word(prime, 1) == 1,
                BN_nnmod(rest, exponents, prime, context) == 1, BN_is_one(rest) == 1
            else { return false }
        }
        return BN_cmp(product, modulus) == 0
    }

    private func number(_ name: String) -> OpaquePointer? {
        guard let parameter = OSSL_PARAM_locate_const(parameters, name) else { return nil }
        var number = BN_CTX_get(context)
        return number != nil && OSSL_PARAM_get_BN(parameter, &number) == 1 ? number : nil
    }

    /// Big-endian, with room for a sign bit.
    private func octets(_ name: String) -> [UInt8] {
        guard let number = number(name) else { return [] }
        var octets = [UInt8](repeating: 0, count: Int(BN_num_bits(number)) / 8 + 1)
        BN_bn2binpad(number, &octets, CInt(octets.count))
        return octets
    }
}
