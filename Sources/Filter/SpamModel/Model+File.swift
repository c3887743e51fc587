/// Why a file is not a usable model.
package enum ModelFileError: Error, Equatable, CustomStringConvertible {
    case notAModel
    case otherVersion(UInt32)
    case damaged
    case invalid

    package var description: String {
        switch self {
        case .notAModel: "is not a model file"
        case .otherVersion(let found):
            "has format version \(found), but this program needs version \(Model.version)"
        case .damaged: "is damaged or incomplete: its checksum is wrong"
        case .invalid: "contains invalid values"
        }
    }
}

/// The model file, which `ops/model/train` writes.
///
/// It contains the signature, the version, the `FeatureHash` of the rest, the bias, the units, three curves and the
/// weight table. A curve is a count, the inputs and the outputs. Numbers have 32 bits and are little-endian;
/// fractions are signed millionths.
extension Model {
    /// Covers the layout of the file and the meaning of the features.
    package static let version: UInt32 = 1
    package static let fileOctetsLongest = 1 << 20
    private static let signature = "chappe model".utf8

    package init(file: [UInt8]) throws(ModelFileError) {
        guard file.starts(with: Self.signature) else { throw .notAModel }
        var reader = Reader(rest: file.dropFirst(Self.signature.count))
        guard let version = try? reader.integer(), let checksum = try? reader.integer() else {
            throw .damaged
        }
        guard version == Self.version else { throw .otherVersion(version) }
        guard checksum == FeatureHash().adding(reader.rest).value else { throw .damaged }
        try self.init(content: reader.rest)
    }

    /// Reads what follows the checksum.
    package init(content: ArraySlice<UInt8>) throws(ModelFileError) {
        var reader = Reader(rest: content)
        bias = try reader.fractions(1)[0]
        units = try reader.fractions(FeatureGroup.allCases.count)
        points = try reader.curve()
        pointsOtherLanguage = try reader.curve()
        thresholds = try reader.curve()
        guard points.rises, pointsOtherLanguage.rises, thresholds.falls, let table = WeightTable(reader.rest)
        else { throw .invalid }
        weights = table
    }

    private struct Reader {
        var rest: ArraySlice<UInt8>

        mutating func integer() throws(ModelFileError) -> UInt32 {
            guard rest.count >= 4 else { throw .invalid }
            defer { rest = rest.dropFirst(4) }
            return rest.prefix(4).reversed().reduce(0) { $0 << 8 | UInt32($1) }
        }

        mutating func fractions(_ count: Int) throws(ModelFileError) -> [Double] {
            guard count <= rest.count / 4 else { throw .invalid }
            var values: [Double] = []
            for _ in 0..<count { values.append(Double(Int32(bitPattern: try integer())) / 1e6) }
            return values
        }

        mutating func curve() throws(ModelFileError) -> Curve {
            let count = Int(try integer())
            guard let curve = try Curve(inputs: fractions(count), outputs: fractions(count)) else {
                throw .invalid
            }
            return curve
        }
    }
}
