internal import CHyperscan

/// The number of a pattern, and the offset after the text that it matched.
package typealias PatternMatch = (pattern: Int, end: Int)

/// Patterns that Hyperscan searches in one pass. It never backtracks, so the time is linear in the input.
///
/// A compiled database is immutable, and threads may share it if each scan has its own scratch space.
package final class PatternSet: @unchecked Sendable {
    /// Working memory for one scan at a time. Sets that share it keep it in the processor's cache.
    package final class Scratch: @unchecked Sendable {
        fileprivate var raw: OpaquePointer?

        /// Nil if there is not enough memory.
        package init?(for sets: [PatternSet]) {
            for set in sets where hs_alloc_scratch(set.database, &raw) != HS_SUCCESS { return nil }
        }

        deinit { hs_free_scratch(raw) }
    }

    package let patterns: [Pattern]
    private let database: OpaquePointer

    package init(_ patterns: [Pattern]) throws(PatternError) {
        guard hs_valid_platform() == HS_SUCCESS else {
            throw PatternError(
                index: nil,
                description:
                    "Hyperscan needs a processor with SSSE3; give a virtual machine the type x86-64-v2 or host"
            )
        }
        var sources: [UInt8] = []
        var starts: [Int] = []
        for (index, pattern) in patterns.enumerated() {
            if let problem = pattern.problem { throw PatternError(index: index, description: problem) }
            starts.append(sources.count)
            pattern.appendSource(to: &sources)
        }
        // Hyperscan spends most of its compile time on an extra automaton for very short inputs, unless a pattern
        // asks for the start of its match. This one does, and it never matches UTF-8.
        starts.append(sources.count)
        sources += #"\xFF\xFE\xFF\xFE[\xFE\xFF]"#.utf8 + [0]
        let flags = patterns.map(\.flags) + [UInt32(HS_FLAG_SOM_LEFTMOST)]
        var platform = ScanEngine.current.platform
        var database: OpaquePointer?
        var failure: UnsafeMutablePointer<hs_compile_error_t>?
        defer { hs_free_compile_error(failure) }
        let status = sources.withUnsafeBytes { octets in
            let texts = starts.map {
                octets.baseAddress?.advanced(by: $0).assumingMemoryBound(to: CChar.self)
            }
            return hs_compile_multi(
                texts, flags, flags.indices.map { UInt32($0) }, UInt32(flags.count),
                UInt32(HS_MODE_BLOCK), &platform, &database, &failure)
        }
        guard status == HS_SUCCESS, let database else {
            let index = Int(failure?.pointee.expression ?? -1)
            let message = failure.map { String(cString: $0.pointee.message) } ?? "Hyperscan error \(status)"
            throw PatternError(
                index: patterns.indices.contains(index) ? index : nil, description: Self.explained(message))
        }
        self.patterns = patterns
        self.database = database
    }

    deinit { hs_free_database(database) }

    /// Appends the matches in `text`, which must be valid UTF-8. Returns false if the scan failed.
    package func scan(
        _ text: UnsafeRawBufferPointer, using scratch: Scratch?, into matches: inout [PatternMatch]
    ) -> Bool {
        guard !text.isEmpty else { return true }
        return withUnsafeMutablePointer(to: &matches) { matches in
            ScanEngine.current.scan(
                database, text.baseAddress?.assumingMemoryBound(to: CChar.self), UInt32(clamping: text.count),
                0,
                scratch?.raw,
                { pattern, _, end, _, matches in
                    matches?.assumingMemoryBound(to: [PatternMatch].self).pointee.append(
                        (Int(pattern), Int(end)))
                    return 0
                }, matches) == HS_SUCCESS
        }
    }

    private static func explained(_ message: String) -> String {
        if message.hasPrefix("Pattern matches empty") {
            return "it matches every text, even an empty one; require at least one character"
        }
        if message.hasPrefix("Zero-width") {
            return "look-ahead and look-behind are not supported; combine two rules instead"
        }
        return message
    }
}

extension Pattern {
    fileprivate var flags: UInt32 {
        guard case .expression(let text) = self else { return UInt32(HS_FLAG_CASELESS) }
        // UTF-8 mode compiles up to 20 times more slowly, so only patterns that need it get it.
        let octets = Array(text.utf8)
        let needsUnicode = octets.indices.contains {
            octets[$0] >= 0x80
                || $0 >= 2 && octets[$0] == 0x7B && octets[$0 - 2] == 0x5C
                    && "xpP".utf8.contains(octets[$0 - 1])
        }
        return UInt32(
            HS_FLAG_CASELESS | HS_FLAG_MULTILINE | HS_FLAG_SINGLEMATCH | (needsUnicode ? HS_FLAG_UTF8 : 0))
    }

    /// Appends the expression as a C string.
    fileprivate func appendSource(to source: inout [UInt8]) {
        func digit(_ value: UInt8) -> UInt8 { value + (value < 10 ? 0x30 : 0x57) }
        switch self {
        case .expression(let text): source += text.utf8
        case .literal(let octets):
            for octet in octets {
                if octet >= 0x61 && octet <= 0x7A {
                    source.append(octet)
                } else {
                    source += [0x5C, 0x78, digit(octet >> 4), digit(octet & 15)]
                }
            }
        }
        source.append(0)
    }
}
