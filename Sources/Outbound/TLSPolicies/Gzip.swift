internal import CZlib

/// The octets in gzip format.
func gzip(_ octets: [UInt8]) -> [UInt8] {
    // zlib keeps the address of its stream, so that must not move.
    let stream = UnsafeMutablePointer<z_stream>.allocate(capacity: 1)
    stream.initialize(to: z_stream())
    defer { stream.deallocate() }
    // 16 more window bits select the gzip wrapper.
    let begun = deflateInit2_(
        stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, MAX_WBITS + 16, 8, Z_DEFAULT_STRATEGY, ZLIB_VERSION,
        CInt(MemoryLayout<z_stream>.size))
    precondition(begun == Z_OK, "zlib has no memory")
    defer { deflateEnd(stream) }
    var input = octets
    return [UInt8](unsafeUninitializedCapacity: Int(deflateBound(stream, UInt(octets.count)))) {
        output, count in
        input.withUnsafeMutableBufferPointer { input in
            (stream.pointee.next_in, stream.pointee.avail_in) = (input.baseAddress, UInt32(input.count))
            (stream.pointee.next_out, stream.pointee.avail_out) = (output.baseAddress, UInt32(output.count))
            let result = deflate(stream, Z_FINISH)
            precondition(result == Z_STREAM_END, "deflateBound is enough for one call")
        }
        count = Int(stream.pointee.total_out)
    }
}
