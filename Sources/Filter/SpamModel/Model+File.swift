extension Model {
    /// Covers the layout of the file and the meaning of the features.
    package static let version: UInt32 = 1
    package static let fileOctetsLongest = 1 << 20

    package init(file: [UInt8]) throws(ModelFileError) {
        try self.init(content: ModelFile.content(of: file, signature: "chappe model", version: Self.version))
    }

    /// Reads what follows the checksum: the bias, the units, three curves and the weight table.
    package init(content: ArraySlice<UInt8>) throws(ModelFileError) {
        var file = ModelFile(rest: content)
        bias = try file.fractions(1)[0]
        units = try file.fractions(FeatureGroup.allCases.count)
        points = try file.curve()
        pointsOtherLanguage = try file.curve()
        thresholds = try file.curve()
        guard points.rises, pointsOtherLanguage.rises, thresholds.falls else { throw .invalid }
        weights = try file.weights()
    }
}
