/// The format of a file, as its first octets show it.
package enum FileFormat: String, Sendable, CaseIterable {
    case png, jpeg, gif, webp, tiff, pdf, rtf, html, svg
    /// Also Office documents since 2007, OpenDocument and Java archives.
    case zip
    case rar, gzip, bzip2, xz, zstd, tar, cab
    case sevenZip = "7z"
    /// Microsoft's compound file: older Office documents and installers.
    case ole
    case exe, elf, lnk
    case machO = "mach-o"
}
