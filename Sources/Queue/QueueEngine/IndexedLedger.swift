package import MailValues

/// A store that can skip most of its ledger in a search.
package protocol IndexedLedger {
    /// A text that one of these event fields contains, in any case. `*` stands for any text.
    typealias Term = (text: String, fields: [String])

    /// Shows `body` the lines of the messages before an id that may match all terms, last first, until it returns false.
    ///
    /// It covers receptions, rejections, filter events and lines with a Message-ID. A line can come twice. An empty line
    /// only reports how far the search is, so that `body` can end it.
    ///
    /// - Returns: False if too much of the index is missing. The caller must then read the whole ledger.
    func ledger(
        before id: QueueID, matching terms: [Term], _ body: (QueueID, UnsafeRawBufferPointer) -> Bool
    ) throws(StoreError) -> Bool
}
