import FilterValues
import MessageAnalysis

/// A number that a condition can compare. ops/runbooks/filter-rules.md describes each.
enum Measure: String, CaseIterable {
    case size, words, links, files, recipients, tags, images, forms, scripts, frames
    case linkHosts = "link-hosts"
    case qrLinks = "qr-links"
    case pdfLinks = "pdf-links"
    case linkedImages = "linked-images"
    case attachedImages = "attached-images"
    case visibleOctets = "visible-octets"
    case hiddenOctets = "hidden-octets"
    case splitWords = "split-words"
    case unknownTags = "unknown-tags"
    case passwordFields = "password-fields"

    func value(in message: RuleMessage) -> Int {
        switch self {
        case .size: message.view.sizeOctets
        case .words: message.wordCount
        case .links: message.links.count - message.fileLinks.count
        case .qrLinks: message.codeLinks.count
        case .pdfLinks: message.view.fileLinks.count - message.codeLinks.count
        case .linkHosts: message.linkHosts.count
        case .files: message.fileCount
        case .attachedImages: message.imageFileCount
        case .recipients: message.context.givenRecipientCount
        case .visibleOctets: message.body?.visible.count ?? 0
        case .hiddenOctets: message.body?.hidden.count ?? 0
        case .tags: message.html?.tagCount ?? 0
        case .images: message.html.map { $0.imageCount - $0.tinyImageCount } ?? 0
        case .linkedImages: message.html?.linkedImageCount ?? 0
        case .forms: message.html?.formCount ?? 0
        case .scripts: message.html?.scriptCount ?? 0
        case .frames: message.html?.frameCount ?? 0
        case .splitWords: message.html?.splitWordCount ?? 0
        case .unknownTags: message.html?.unknownTagCount ?? 0
        case .passwordFields: message.html?.passwordFieldCount ?? 0
        }
    }
}
