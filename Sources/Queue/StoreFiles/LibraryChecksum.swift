import Glibc

/// Replaces RocksDB's CRC32C function: the dynamic linker prefers the program's definition of this symbol.
///
/// Debian builds RocksDB without the CRC instruction, and its table-based code used a twelfth of the CPU time
/// of an accepted message. The results are identical. If the processor lacks the instruction, RocksDB's
/// function is called. The symbol must be visible outside this module, or the optimiser hides it. See
/// decision 0009.
@_cdecl("_ZN7rocksdb6crc32c6ExtendEjPKcm")
package func extendChecksum(_ value: UInt32, _ octets: UnsafePointer<CChar>?, _ count: Int) -> UInt32 {
    if !CRC32C.hasInstruction, let ofLibrary { return ofLibrary(value, octets, count) }
    var checksum = CRC32C(after: value)
    checksum.update(UnsafeRawBufferPointer(start: octets, count: count))
    return checksum.value
}

private typealias ExtendChecksum = @convention(c) (UInt32, UnsafePointer<CChar>?, Int) -> UInt32

/// RocksDB's own definition, found through RTLD_NEXT, which Swift does not import.
private let ofLibrary: ExtendChecksum? = {
    let next = UnsafeMutableRawPointer(bitPattern: -1)
    guard let found = dlsym(next, "_ZN7rocksdb6crc32c6ExtendEjPKcm") else { return nil }
    return unsafeBitCast(found, to: ExtendChecksum.self)
}()
