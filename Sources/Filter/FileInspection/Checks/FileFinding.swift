import FilterValues

/// The findings about attachments.
enum FileFinding: CaseIterable {
    case program, programInArchive, doubleExtension, hiddenExtension, mismatch, page, activePage
    case encryptedArchive, encryptedDocument, nestedArchive, damaged, exceedsLimits, macros, automaticMacros
    case pdfScript, pdfLaunch, systemMacros, passwordPage, buildingPage, redirectingPage, fragment

    var kind: FindingKind {
        let (name, weight, cause, summary): (String, Double, String, String) =
            switch self {
            case .program: ("program", 6, "program", "An attachment is a program, by its name or content")
            case .programInArchive:
                ("program-in-archive", 6, "program", "An archive or document contains a program")
            case .doubleExtension:
                ("double-extension", 3, "name", "A program or page is named like invoice.pdf.exe")
            case .hiddenExtension:
                ("hidden-extension", 4, "name", "A file name is reversed or padded to hide its extension")
            case .mismatch:
                ("type-mismatch", 2, "name", "The content of an attachment does not match its extension")
            case .page: ("page", 1, "page", "An HTML or SVG file is attached")
            case .activePage:
                ("active-page", 1.5, "page", "An attached page has a script, a password field or a redirect")
            case .passwordPage: ("password-page", 6.5, "page", "An attached page asks for a password")
            case .buildingPage:
                (
                    "building-page", 6.5, "page",
                    "An attached page builds a file or another page from hidden data"
                )
            case .redirectingPage:
                ("redirecting-page", 5.5, "page", "An attached page shows little and leads to another one")
            case .fragment: ("fragment", 3, "packing", "The message is one piece of a larger one")
            case .encryptedArchive: ("encrypted-archive", 1, "packing", "An archive needs a password")
            case .encryptedDocument:
                ("encrypted-document", 1, "packing", "An Office document needs a password")
            case .nestedArchive: ("nested-archive", 1, "packing", "An archive contains another archive")
            case .damaged:
                ("unreadable", 1, "packing", "An archive or document is damaged or of an unsupported kind")
            case .exceedsLimits:
                (
                    "too-complex", 3, "packing",
                    "MIME parts or archives are too many, too deep or too highly compressed"
                )
            case .macros: ("macros", 1, "macros", "An Office document has macros")
            case .automaticMacros:
                ("automatic-macros", 2, "macros", "An Office document has macros that run by themselves")
            case .systemMacros:
                (
                    "system-macros", 4, "macros",
                    "Macros run by themselves and can start programs or write files"
                )
            case .pdfScript: ("pdf-script", 1, "pdf", "A PDF contains JavaScript")
            case .pdfLaunch: ("pdf-launch", 3, "pdf", "A PDF starts a program or disguises its JavaScript")
            }
        return FindingKind("file.\(name)", weight: weight, cause: "file.\(cause)", summary: summary)
    }
}
