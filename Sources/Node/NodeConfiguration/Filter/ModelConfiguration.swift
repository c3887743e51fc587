package import FilterValues
package import SpamModel

/// The statistical model of spam and good mail.
package struct ModelConfiguration: Sendable, Equatable {
    package var mode = CheckMode.on
    /// Nil for the shipped model.
    package var file: String?
    /// Nil if the filter or the model is off.
    package var loaded: Model?
    /// Always the shipped one.
    package var fraud: FraudModel?

    package init() {}

    package var findingKinds: [FindingKind] { [Model.findingKind, FraudModel.findingKind] }

    /// The total score that this share of good mail reaches, such as 0.002.
    ///
    /// Nil outside the model's table, and if the model's points do not count.
    package func threshold(falsePositiveRate: Double) -> Double? {
        mode == .on ? loaded?.threshold(falsePositiveRate: falsePositiveRate) : nil
    }

    /// The keys that this part adds to the section `filter`.
    static var settings: SettingTable<FilterConfiguration> {
        let keys = SettingTable<FilterConfiguration> {
            Setting("mode", \.model.mode, .choice, "on, off, or watch: show the points without counting them")
            Setting(
                "file", optional: \.model.file, .file(), "a model of your own; default: the shipped model",
                .example("/etc/chappe/model.bin"), .comparedByContent)
            Setting<FilterConfiguration>(step: { if $1.mode != .off { $1.model.load($0) } })
        }
        return SettingTable<FilterConfiguration> {
            Setting(
                "model", group: keys,
                "A statistical model rates the words, links and structure of a message. It needs no training and no network."
            )
        }
    }

    private mutating func load(_ section: Section) {
        guard mode != .off, file != nil || !section.has("file") else { return }
        let path = file ?? ShippedFiles.folder + "/model.bin"
        let files = file == nil ? ConfigurationFiles.system : section.paths.files
        let remedy =
            file == nil
            ? "install Chappe again, set CHAPPE_SHARE to the folder with its data files, or set `filter.model.mode: off`"
            : "copy or train it again, or remove the setting to use the shipped model"
        func report(_ cause: String) {
            section.problems.error(
                at: section.place(of: "file"), "\(section.display("file")): \(path) \(cause)")
        }
        guard files.inspect(path) != nil else { return report("does not exist; \(remedy)") }
        guard let octets = files.read(path, Model.fileOctetsLongest) else {
            return report("is not readable, or too large for a model; check the path, owner and permissions")
        }
        do { loaded = try Model(file: octets) } catch { report("\(error); \(remedy)") }
        loadFraud(section)
    }

    private mutating func loadFraud(_ section: Section) {
        let path = ShippedFiles.folder + "/fraud.bin"
        let octets = ConfigurationFiles.system.read(path, Model.fileOctetsLongest)
        do { fraud = try FraudModel(file: octets ?? []) } catch {
            let cause = octets == nil ? "cannot be read" : "\(error)"
            section.problems.warning(
                at: section.place(of: "file"),
                "filter.model: \(path) \(cause), so the finding model.fraud is off; install Chappe again")
        }
    }
}
