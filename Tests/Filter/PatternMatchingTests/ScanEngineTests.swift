internal import CHyperscan
import Testing

@testable import PatternMatching

@Suite("The choice of Hyperscan's code")
struct ScanEngineTests {
    private static let haswell = HS_CPU_FEATURES_AVX2
    private static let skylake = haswell | HS_CPU_FEATURES_AVX512
    private static let iceLake = skylake | HS_CPU_FEATURES_AVX512VBMI

    private func engine(_ features: UInt64, avx2: ScanEngine.Scan?) -> ScanEngine {
        var platform = hs_platform_info_t()
        platform.cpu_features = features
        return ScanEngine(for: platform, avx2: avx2)
    }

    @Test("only Skylake is limited to AVX2", arguments: [0, haswell, skylake, iceLake])
    func choice(features: UInt64) {
        let chosen = engine(features) { _, _, _, _, _, _, _ in HS_SUCCESS }
        let isLimited = features == Self.skylake
        let (used, status) = (chosen.platform.cpu_features, chosen.scan(nil, nil, 0, 0, nil, nil, nil))
        #expect(used == (isLimited ? Self.haswell : features))
        #expect(status == (isLimited ? HS_SUCCESS : HS_INVALID))
    }

    @Test("a library without separate code for AVX2 makes its own choice")
    func fallback() {
        let chosen = engine(Self.skylake, avx2: nil)
        let (used, status) = (chosen.platform.cpu_features, chosen.scan(nil, nil, 0, 0, nil, nil, nil))
        #expect(used == Self.skylake && status == HS_INVALID)
    }
}
