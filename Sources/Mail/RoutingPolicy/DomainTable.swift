package import MailValues

/// Values by domain: the name itself, else the longest `.suffix` above it.
///
/// Names are compared as A-labels, so that a domain is found however it was written.
package struct DomainTable<Value: Sendable>: Sendable {
    /// A dictionary of `Value` would be several times slower, because other modules cannot specialise it.
    private var places: [String: DomainPlaces] = [:]
    private var values: [Value] = []
    private var hasSuffixes = false

    package init() {}

    /// `pattern`: `example.org`, or `.example.org` for every name below it, but not itself. The last of two
    /// equal ones holds.
    ///
    /// False: the pattern cannot be a domain.
    @discardableResult
    package mutating func insert(_ value: Value, for pattern: String) -> Bool {
        let isSuffix = pattern.utf8.first == 0x2E
        let name = Domain(isSuffix ? pattern.dropFirst() : pattern[...])
        guard let key = name.aLabel?.name, !key.isEmpty else { return false }
        var found = places[key] ?? DomainPlaces()
        if let place = isSuffix ? found.suffix : found.exact {
            values[place] = value
            return true
        }
        if isSuffix { (found.suffix, hasSuffixes) = (values.count, true) } else { found.exact = values.count }
        places[key] = found
        values.append(value)
        return true
    }

    package var isEmpty: Bool { places.isEmpty }

    package func value(for domain: Domain) -> Value? {
        guard !isEmpty, let domain = domain.isASCII ? domain : domain.aLabel else { return nil }
        return find(domain, suffixShortest: 0)
    }

    /// Ignores the entries that are less specific than `pattern`, which also matches the domain.
    func value(for domain: Domain, within pattern: String) -> Value? {
        guard !isEmpty, let domain = domain.isASCII ? domain : domain.aLabel else { return nil }
        guard pattern.utf8.first == 0x2E else { return places[domain.name]?.exact.map { values[$0] } }
        return find(domain, suffixShortest: Domain(pattern.dropFirst()).aLabel?.name.utf8.count ?? 0)
    }

    /// Every value with the pattern that leads to it, in no order.
    package var entries: [(pattern: String, value: Value)] {
        var all: [(pattern: String, value: Value)] = []
        for (name, found) in places {
            if let place = found.exact { all.append((name, values[place])) }
            if let place = found.suffix { all.append(("." + name, values[place])) }
        }
        return all
    }

    private func find(_ domain: Domain, suffixShortest: Int) -> Value? {
        if let place = places[domain.name]?.exact { return values[place] }
        guard hasSuffixes else { return nil }
        var rest = domain.name[...]
        // A domain has at most 127 labels, so this ends.
        while let dot = rest.utf8.firstIndex(of: 0x2E) {
            rest = rest[rest.utf8.index(after: dot)...]
            guard rest.utf8.count >= suffixShortest else { break }
            if let place = places[String(rest)]?.suffix { return values[place] }
        }
        return nil
    }
}

/// The indices of the values for a name itself, and for the names below it.
private struct DomainPlaces {
    var exact: Int?
    var suffix: Int?
}

extension DomainTable: Equatable where Value: Equatable {
    /// The order of insertion does not count.
    package static func == (left: Self, right: Self) -> Bool {
        func isSame(_ first: Int?, _ second: Int?) -> Bool {
            first.map { left.values[$0] } == second.map { right.values[$0] }
        }
        return left.places.count == right.places.count
            && left.places.allSatisfy { name, own in
                right.places[name].map { isSame(own.exact, $0.exact) && isSame(own.suffix, $0.suffix) }
                    ?? false
            }
    }
}

extension DomainTable<Bool> {
    /// A table that only says whether a domain matches one of the patterns.
    package init(patterns: [String]) {
        self.init()
        for pattern in patterns { insert(true, for: pattern) }
    }
}
