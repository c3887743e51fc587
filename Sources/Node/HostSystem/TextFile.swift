import Glibc
import MailValues
import SmallFiles

/// Small files that the configuration names.
package enum TextFile {
    private static let octetLimit = 4 << 20

    package static func read(_ path: String, isSecret: Bool = false) throws(NodeError) -> [UInt8] {
        do { return try SmallFile(path).read(limitOctets: octetLimit, isSecret: isSecret) } catch {
            throw .part(path, error)
        }
    }

    /// A file with one secret in it; what others may read is refused. A final line end is no part of the
    /// secret.
    package static func readSecret(_ path: String) throws(NodeError) -> String {
        let octets = try read(path, isSecret: true)
        let text: String
        do throws(FileText.Problem) { text = try SecretText.read(octets) } catch {
            throw NodeError("\(path), \(error)")
        }
        guard !text.isEmpty else { throw NodeError("\(path): contains no password") }
        return text
    }

    /// The content of a file of ours, or `make`'s, written with mode 0600, if there is none yet.
    package static func keep(_ path: String, make: () -> [UInt8]) throws(NodeError) -> [UInt8] {
        // On a full disk, version 0.1.0 left an empty file.
        let kept = access(path, F_OK) == 0 || errno != ENOENT ? try read(path) : []
        guard kept.isEmpty else { return kept }
        let octets = make()
        do { try SmallFile(path).replace(with: octets) } catch { throw .part(path, error) }
        return octets
    }
}
