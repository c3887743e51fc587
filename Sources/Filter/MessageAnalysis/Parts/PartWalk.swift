import Charsets
import FilterValues
import MessageFormat

/// Receives the parts of a message in order.
protocol PartReader: AnyObject {
    func takeHeader(_ octets: UnsafeRawBufferPointer)
    func began(_ part: MessagePart, declared: MIMEPart, index: Int)
    /// The decoded content of the part that began last, or the preamble of a multipart.
    func take(_ octets: UnsafeRawBufferPointer)
}

/// Numbers the parts that `MIMEWalk` finds, and also walks through attached and encoded messages.
struct PartWalk: LeafTaker {
    /// The state that the walks of a message and of its attached messages share.
    final class Progress {
        fileprivate(set) var partCount = 0
        fileprivate(set) var sizeOctets = 0
        fileprivate(set) var exceedsLimits = false
        fileprivate(set) var hasUnclosedMultipart = false
        fileprivate(set) var isUnreadable = false
    }

    private final class Level {
        private var walk = MIMEWalk(limits: ViewLimits.walk)
        private var parts: PartWalk

        init(_ parts: PartWalk) { self.parts = parts }

        func take(_ octets: UnsafeRawBufferPointer) { walk.take(octets, &parts) }

        func finish() {
            // A message may end without the empty line after its header.
            for _ in 0..<2 where !parts.hasBegun { walk.take([0x0A], &parts) }
            walk.finish(&parts)
            if walk.exceedsLimits { parts.progress.exceedsLimits = true }
            if walk.hasUnclosedMultipart { parts.progress.hasUnclosedMultipart = true }
        }
    }

    private let reader: any PartReader
    private let progress: Progress
    private let depth: Int
    /// The index of the enclosed message whose top part comes next.
    private var message: Int?
    /// The indices of the open multiparts.
    private var multiparts: [Int] = []
    private var attached: Level?
    private var role: MessagePart.Role?
    private var hasBegun = false

    @discardableResult
    static func read(_ octets: MessageOctets, into reader: any PartReader) -> Progress {
        let progress = Progress()
        let level = Level(PartWalk(reader: reader, progress: progress, depth: 0))
        for number in 0..<octets.pieceCount {
            guard let piece = octets.piece(number) else {
                progress.isUnreadable = true
                break
            }
            progress.sizeOctets += piece.count
            piece.withUnsafeBytes(level.take)
        }
        level.finish()
        return progress
    }

    mutating func began(_ declared: MIMEPart) {
        (hasBegun, role) = (true, nil)
        let index = progress.partCount
        if declared.isHeaderCut || index == ViewLimits.partsMost { progress.exceedsLimits = true }
        guard index < ViewLimits.partsMost else { return }
        progress.partCount += 1
        multiparts.removeLast(max(0, multiparts.count - declared.depth))
        var part = MessagePart(declared, parent: declared.isTopOfMessage ? message : multiparts.last)
        part.offsetLatest = progress.sizeOctets
        role = part.role
        reader.began(part, declared: declared, index: index)
        if part.role == .multipart { multiparts.append(index) }
        guard part.role == .message else { return }
        if declared.leafKind == nil {
            message = index
        } else if depth < ViewLimits.messagesDeepest {
            attached = Level(PartWalk(reader: reader, progress: progress, depth: depth + 1, message: index))
        } else {
            progress.exceedsLimits = true
        }
    }

    func takeHeader(_ octets: UnsafeRawBufferPointer) { reader.takeHeader(octets) }

    func takeSkipped(_ octets: UnsafeRawBufferPointer) {
        if role == .multipart { reader.take(octets) }
    }

    func take(_ octets: UnsafeRawBufferPointer, of kind: MIMEWalk.LeafKind) {
        if role == .message { attached?.take(octets) } else if role != nil { reader.take(octets) }
    }

    mutating func ended(_ kind: MIMEWalk.LeafKind) {
        attached?.finish()
        attached = nil
    }
}

extension MessagePart {
    fileprivate init(_ declared: MIMEPart, parent: Int?) {
        self.init(role: .file, type: declared.type, encoding: declared.encoding, parent: parent)
        (charset, fileNames) = declared.parameters { Charset.decode($0, label: $1).utf8 }
        if declared.leafKind == nil {
            role = declared.isMessage ? .message : .multipart
        } else if declared.isMessage || isFragment
            || declared.leafKind == .attachment && fileNames.count == 1 && fileExtension == "eml"
        {
            role = .message
        } else if fileNames.isEmpty, declared.leafKind == .text || type.hasPrefix("multipart/") {
            role = .body
        }
    }
}
