internal import CMaxMind
import Glibc
import MailValues

/// A MaxMind database in memory.
final class CountryDatabase: @unchecked Sendable {
    // @unchecked: libmaxminddb(3) allows lookups from several threads.

    private let handle: UnsafeMutablePointer<MMDB_s>

    /// The library's text if the file cannot be used.
    struct Failure: Error, CustomStringConvertible { let description: String }

    init(path: String) throws(Failure) {
        // The library maps the file, and `cp` over a mapped file would end the process with SIGBUS. So it gets a copy.
        let copy = try Self.copyToMemory(path)
        defer { close(copy) }
        let handle = UnsafeMutablePointer<MMDB_s>.allocate(capacity: 1)
        let status = MMDB_open("/proc/self/fd/\(copy)", UInt32(MMDB_MODE_MMAP), handle)
        guard status == MMDB_SUCCESS else {
            handle.deallocate()
            throw Failure(description: String(cString: MMDB_strerror(status)))
        }
        self.handle = handle
    }

    private static func copyToMemory(_ path: String) throws(Failure) -> CInt {
        let file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK)
        guard file >= 0 else { throw Failure(description: String(cString: strerror(errno))) }
        defer { close(file) }
        let closeOnExec: UInt32 = 1
        let copy = memfd_create("countries", closeOnExec)
        var count = copy < 0 ? -1 : 1
        while count > 0 { count = sendfile(copy, file, nil, 1 << 20) }
        guard count == 0 else {
            defer { close(copy) }
            throw Failure(description: String(cString: strerror(errno)))
        }
        return copy
    }

    deinit {
        MMDB_close(handle)
        handle.deallocate()
    }

    /// The ISO 3166 code; nil for an address that the database does not have.
    func country(of address: IPAddress) -> String? {
        var (addressError, status): (CInt, CInt) = (0, 0)
        var result = MMDB_lookup_string(handle, address.description, &addressError, &status)
        guard addressError == 0, status == MMDB_SUCCESS, result.found_entry else { return nil }
        var data = MMDB_entry_data_s()
        status = "country".withCString { country in
            "iso_code".withCString { code in MMDB_aget_value(&result.entry, &data, [country, code, nil]) }
        }
        guard status == MMDB_SUCCESS, data.has_data, data.type == MMDB_DATA_TYPE_UTF8_STRING,
            data.data_size == 2
        else { return nil }
        return String(decoding: UnsafeRawBufferPointer(start: data.utf8_string, count: 2), as: UTF8.self)
    }
}
