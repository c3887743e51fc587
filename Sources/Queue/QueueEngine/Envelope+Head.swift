extension Envelope {
    /// The header lines that the accepting node added on top: the filter's tags, Received, Date, Message-ID.
    ///
    /// The head is written in the same commit as the envelope, so it can depend on the last octet of a message of
    /// any size. Its octets are stored at the start of piece 0, and the envelope records where they end. So every
    /// reader of the pieces gets the head, also an older release, and a scan of the envelopes does not read it.
    package struct Head: Sendable, Equatable {
        /// Space for several signatures and a long filter report. Some servers refuse header sections over 64 KiB.
        package static let octetsLongest = 32 * 1024

        /// 0 if nothing was added, or if release 0.1.0 wrote the envelope.
        package var sizeOctets: Int

        package init(sizeOctets: Int = 0) { self.sizeOctets = sizeOctets }
    }
}
