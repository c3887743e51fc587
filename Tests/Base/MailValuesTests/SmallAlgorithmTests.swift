import MailValues
import Testing

struct SmallAlgorithmTests {
    @Test("SplitMix64 gives the known sequence for seed 0")
    func splitMix() {
        var random = SplitMix(seed: 0)
        let values = [random.next(), random.next()]
        #expect(values == [0xE220_A839_7B1D_CDAF, 0x6E78_9E6A_A1B9_65F4])
    }

    @Test("the binary search agrees with a linear one", arguments: [[], [1], [1, 3, 3, 5]] as [[Int]])
    func binarySearch(values: [Int]) {
        for least in 0...6 {
            let expected = values.firstIndex { $0 >= least } ?? values.count
            #expect(values.partitionPoint { $0 >= least } == expected)
        }
    }

    @Test("hexadecimal digits are written in lower case, and read only in pairs")
    func hexadecimal() {
        let octets: [UInt8] = [0x00, 0x9A, 0xF0]
        #expect(octets.hexDigits == "009af0")
        #expect([UInt8](hexDigits: "009aF0") == octets)
        for text in ["0", "0g", "+1", "00  "] { #expect([UInt8](hexDigits: text) == nil) }
    }
}
