import SmallFiles

/// Reads the certificates, keys and authorities that the operator named in the configuration.
package enum PEMFile {
    /// A chain of certificates is some kilobytes, a bundle of authorities some hundred.
    package static let limitOctets = 4 << 20

    /// A secret must be a file that only its owner may read.
    package static func read(_ path: String, isSecret: Bool) throws(TLSConfigurationError) -> [UInt8] {
        do { return try SmallFile(path).read(limitOctets: limitOctets, isSecret: isSecret) } catch {
            if case .notPrivate(let mode) = error { throw .keyNotPrivate(file: path, mode: mode) }
            throw .unreadable(file: path, reason: error.description)
        }
    }
}
