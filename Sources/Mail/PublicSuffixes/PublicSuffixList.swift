import CPSL

/// The public suffix list that is built into libpsl, and `FreeHosts`. It is constant, so any thread may use it.
package enum PublicSuffixList {
    package static func contains(_ suffix: String) -> Bool {
        // The list has co.za and others, but no rule for South Africa's top-level domain itself.
        suffix == "za"
            || psl_is_public_suffix2(psl_builtin(), suffix, PSL_TYPE_ICANN | PSL_TYPE_NO_STAR_RULE) != 0
    }

    /// The public suffix of `name` with the label before it; `name` itself if there is no such label.
    ///
    /// - Parameters:
    ///   - name: ASCII in lower case.
    ///   - includesPrivate: whether suffixes of hosting services, such as `github.io`, count.
    package static func registrableDomain(of name: String, includesPrivate: Bool = true) -> String {
        let sections = includesPrivate ? PSL_TYPE_ICANN | PSL_TYPE_PRIVATE : PSL_TYPE_ICANN
        return name.withCString { text in
            var label = 0
            for index in 0..<name.utf8.count where text[index] == 0x2E {
                if psl_is_public_suffix2(psl_builtin(), text + index + 1, sections) != 0 { break }
                if includesPrivate, FreeHosts.suffixes.contains(String(cString: text + index + 1)) { break }
                label = index + 1
            }
            return label == 0 ? name : String(cString: text + label)
        }
    }
}
