internal import COpenSSL

/// The socket as OpenSSL sees it: one buffer for each direction.
///
/// OpenSSL's memory BIO copies everything once more, and keeps the size of its largest burst. This one holds no
/// memory while the connection is idle.
final class BufferBIO {
    /// The unread part of the event loop's read buffer.
    var inbound = UnsafeRawBufferPointer(start: nil, count: 0)
    var outbound: [UInt8] = []

    /// For `SSL_set_bio`, which takes over this one reference. It must not be used after this object is gone.
    func makeBIO() -> OpaquePointer? {
        guard let bio = BIO_new(Self.method) else { return nil }
        BIO_set_data(bio, Unmanaged.passUnretained(self).toOpaque())
        BIO_set_init(bio, 1)
        return bio
    }

    /// Written once, read by all threads; OpenSSL never changes a method.
    nonisolated(unsafe) private static let method: OpaquePointer? = {
        guard let method = BIO_meth_new(BIO_get_new_index() | BIO_TYPE_SOURCE_SINK, "connection buffers")
        else {
            return nil
        }
        BIO_meth_set_write(method) { bio, octets, count in
            guard let owner = BufferBIO.owner(of: bio), let octets, count > 0 else { return 0 }
            owner.outbound.append(contentsOf: UnsafeRawBufferPointer(start: octets, count: Int(count)))
            return count
        }
        BIO_meth_set_read(method) { bio, octets, count in
            guard let owner = BufferBIO.owner(of: bio), let octets, count > 0 else { return 0 }
            BIO_clear_flags(bio, BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY)
            let taken = min(Int(count), owner.inbound.count)
            guard taken > 0 else {
                BIO_set_flags(bio, BIO_FLAGS_READ | BIO_FLAGS_SHOULD_RETRY)
                return -1
            }
            UnsafeMutableRawPointer(octets).copyMemory(from: owner.inbound.baseAddress!, byteCount: taken)
            owner.inbound = UnsafeRawBufferPointer(rebasing: owner.inbound[taken...])
            return CInt(taken)
        }
        BIO_meth_set_ctrl(method) { _, command, _, _ in command == BIO_CTRL_FLUSH ? 1 : 0 }
        return method
    }()

    private static func owner(of bio: OpaquePointer?) -> BufferBIO? {
        BIO_get_data(bio).map { Unmanaged<BufferBIO>.fromOpaque($0).takeUnretainedValue() }
    }
}
