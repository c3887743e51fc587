internal import CHyperscan
import Glibc

/// The variant of Hyperscan's code that runs on this processor.
///
/// Hyperscan prefers AVX-512. On Skylake, that slows all other work on the core, so AVX2 is used there. See decision 56.
struct ScanEngine: Sendable {
    typealias Scan =
        @convention(c) @Sendable (
            OpaquePointer?, UnsafePointer<CChar>?, UInt32, UInt32, OpaquePointer?, match_event_handler?,
            UnsafeMutableRawPointer?
        ) -> hs_error_t

    static let current: ScanEngine = {
        var platform = hs_platform_info_t()
        hs_populate_platform(&platform)
        // This name is not in Hyperscan's headers. Only a library that is built for several processors has it.
        return ScanEngine(for: platform, avx2: unsafeBitCast(dlsym(nil, "avx2_hs_scan"), to: Scan?.self))
    }()

    /// Patterns must be compiled for this platform.
    private(set) var platform: hs_platform_info_t
    private(set) var scan: Scan = hs_scan

    init(for platform: hs_platform_info_t, avx2: Scan?) {
        self.platform = platform
        // Ice Lake and later processors also have HS_CPU_FEATURES_AVX512VBMI.
        guard platform.cpu_features == HS_CPU_FEATURES_AVX2 | HS_CPU_FEATURES_AVX512, let avx2 else { return }
        self.platform.cpu_features = HS_CPU_FEATURES_AVX2
        scan = avx2
    }
}
