import MailValues

/// A list such as `mynetworks` or `relay_domains`, with the content of its files and tables. The first match counts.
struct MatchList {
    enum Pattern {
        case word(String)
        case table(PostfixTable)
        /// Content that the import cannot see. `mayExclude`: it can keep later entries from matching.
        case unknown(Obstacle, mayExclude: Bool)
    }

    private(set) var entries: [(pattern: Pattern, isNegated: Bool)] = []
    private let place: Place
    private let machine: PostfixMachine
    private var wordsLeft = ImportLimits.listWords

    init(_ text: String, at place: Place, machine: PostfixMachine) {
        self.place = place
        self.machine = machine
        add(text, isNegated: false, depth: 0)
    }

    private mutating func add(_ text: String, isNegated: Bool, depth: Int) {
        // In these lists Postfix ignores everything from a word that begins with `#`.
        for word in text.words().prefix(while: { $0.utf8.first != 0x23 }) where wordsLeft >= 0 {
            var rest = word.octets
            let isNegated = isNegated != (rest.take { $0 == 0x21 }.count % 2 == 1)
            wordsLeft -= 1
            do throws(Obstacle) {
                guard wordsLeft >= 0 else {
                    throw Obstacle("it has more than \(ImportLimits.listWords) entries")
                }
                if rest.first == 0x2F {
                    try add(file: rest.text, isNegated: isNegated, depth: depth)
                } else if rest.first != 0x5B, rest.contains(0x3A) {
                    entries.append((try table(rest.text), isNegated))
                } else {
                    entries.append((.word(rest.text), isNegated))
                }
            } catch {
                entries.append((.unknown(error, mayExclude: isNegated || rest.first == 0x2F), isNegated))
            }
        }
    }

    private func table(_ name: String) throws(Obstacle) -> Pattern {
        // Postfix takes an IPv6 address without brackets for a table, and the lookup fails.
        guard name.utf8.allSatisfy({ $0.isOne(of: "0123456789abcdefABCDEF:./") }) else {
            return .table(try PostfixTable(name, at: place, machine: machine))
        }
        return .unknown(Obstacle("Postfix cannot use \(name.shown) without brackets"), mayExclude: true)
    }

    private mutating func add(file path: String, isNegated: Bool, depth: Int) throws(Obstacle) {
        guard depth < ImportLimits.nesting else {
            wordsLeft = -1
            throw Obstacle("its files include each other more than \(ImportLimits.nesting) times")
        }
        let file = try machine.read(path)
        do {
            for line in try file.text().lines { add(line.text, isNegated: isNegated, depth: depth + 1) }
        } catch { throw Obstacle(error.description) }
    }
}
