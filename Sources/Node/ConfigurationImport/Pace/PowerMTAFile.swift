import MailValues

/// The directives of a PowerMTA configuration, and the `<tag>` blocks around them.
struct PowerMTAFile {
    struct Directive {
        let name: String
        let value: String
        let place: Place
    }

    struct Block {
        /// The tag is its name.
        let head: Directive
        /// The tag of the block around it.
        let parent: String?
        var directives: [Directive] = []
    }

    private(set) var globals: [Directive] = []
    private(set) var blocks: [Block] = []

    init(_ file: SourceFile) throws(ImportError) {
        var open: [Int] = []
        for line in try file.text().lines {
            var rest = line.octets.trimmed
            let place = file.place(line.number)
            guard !rest.isEmpty, rest.first != 0x23 else { continue }
            // In a pattern, `#` begins no comment.
            let isTag = rest.first == 0x3C
            if isTag || !rest.starts(with: "reply".utf8) && rest.first != 0x2F {
                rest = rest.prefix { $0 != 0x23 }.trimmed
            }
            if isTag {
                guard rest.popLast() == 0x3E, rest.skip("<") else {
                    throw ImportError(place, "a tag does not end with `>`; put it on a line of its own")
                }
            }
            let directive = Directive(
                name: rest.take { !$0.isBlank }.text.lowercased(), value: rest.trimmed.text, place: place)
            let inner = open.last.map { blocks[$0].head }
            if isTag, directive.name.hasPrefix("/") {
                guard let inner, "/" + inner.name == directive.name else {
                    let remedy =
                        inner.map { "close the block of line \($0.place.line ?? 0) first" } ?? "remove it"
                    throw ImportError(place, "this tag closes no open block; \(remedy)")
                }
                open.removeLast()
            } else if isTag {
                guard open.count < ImportLimits.nesting else {
                    throw ImportError(
                        place, "blocks are nested more than \(ImportLimits.nesting) deep; close some")
                }
                open.append(blocks.count)
                blocks.append(Block(head: directive, parent: inner?.name))
            } else if let index = open.last {
                blocks[index].directives.append(directive)
            } else {
                globals.append(directive)
            }
        }
        if let index = open.last {
            throw ImportError(blocks[index].head.place, "this block does not end; add its closing tag")
        }
    }
}
