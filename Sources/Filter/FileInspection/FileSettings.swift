package import FilterValues

/// The section `filter.files`.
package struct FileSettings: Sendable, Equatable {
    /// The mail in which QR codes are read.
    package enum CodeScope: String, Sendable, CaseIterable { case incoming, all, off }

    package var mode = CheckMode.on
    package var qrCodes = CodeScope.incoming
    /// Extensions in lower case. Disk images are included because Windows mounts them on a double click.
    static let programs = FileTypes.set(
        """
        ade adp apk appx appxbundle application bat chm cmd com cpl diagcab dll elf exe hta img iqy iso jar jnlp js jse \
        lnk mach-o mde msc msi msix msixbundle msp mst pif ps1 reg scf scr sct shb shs vb vbe vbs vhd vhdx vxd wsc wsf wsh xll
        """)
    package var blockedTypes: Set<String> = []
    package var allowedTypes: Set<String> = []
    /// Nil leaves the number to the `FileInspector`.
    package var processes: Int?
    package var timeout = Duration.seconds(5)
    package var onFailure = FilterAction.accept
    package var onIncomplete = FilterAction.accept

    package init() {}

    package var findingKinds: [FindingKind] { FileFinding.allCases.map(\.kind) }

    func isProgram(_ type: String) -> Bool {
        (Self.programs.contains(type) || blockedTypes.contains(type)) && !allowedTypes.contains(type)
    }
}
