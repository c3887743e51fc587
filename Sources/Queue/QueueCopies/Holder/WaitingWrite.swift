import ClusterInterface
import Synchronization

/// An owner's write at its holder. Those that arrive during one sync share the next.
final class WaitingWrite: Sendable {
    let request: CopyRequest
    let operations: [CopyOperation]
    let result = Mutex<Result<CopyAnswer, any Error>?>(nil)

    init(_ request: CopyRequest) throws(CallFailure) {
        (self.request, operations) = (request, try Self.decode(request.operations))
    }

    static func decode(_ encoded: [ArraySlice<UInt8>]) throws(CallFailure) -> [CopyOperation] {
        let operations = encoded.compactMap(CopyOperation.init(slice:))
        guard operations.count == encoded.count else { throw CallFailure("an operation cannot be read") }
        return operations
    }

    /// Whether both are calls of one `CallWindow`, so that one commit and one promise serve both.
    func canShareCommit(with other: WaitingWrite) -> Bool { request.round > 0 && header == other.header }

    private var header: CopyRequest {
        var header = request
        (header.operations, header.counts) = ([], [])
        return header
    }
}
