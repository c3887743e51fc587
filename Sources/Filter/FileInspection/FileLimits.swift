/// Bounds on the inspection of attachments.
package enum FileLimits {
    /// An attachment or nested archive that is larger is not opened.
    package static let fileOctetsLargest = 64 * 1024 * 1024
    package static let nestingDeepest = 6
    /// The archives inside each other that are open at once. They must fit into `memoryOctetsMost`.
    static let nestedOctetsMost = 2 * fileOctetsLargest
    /// The attachments of a message share these entries. Each gets at least `entriesLeast`.
    package static let entriesMost = 4000
    package static let entriesLeast = 200
    /// An attachment may unpack to its size times this, plus its share of `unpackedOctetsFree`.
    package static let expansionLargest = 30
    package static let unpackedOctetsFree = 8 * 1024 * 1024
    /// libmagic takes about a millisecond per file. It gets each attachment, and this many members per message.
    static let lookupsMost = 16

    /// The MIME parts that are searched for QR codes. A larger file is a photograph.
    static let picturesMost = 12
    static let pictureOctetsLargest = 4 * 1024 * 1024
    /// The pictures of a message share these, and so do its other attachments: the pixels of one picture, pictures
    /// inside files, the pixels after which no further picture is begun, and processor time.
    static let pixelsLargest = 24_000_000
    static let innerPicturesMost = 48
    static let pixelsMost = 6_000_000
    static let pictureTimeMost = Duration.seconds(2)
    /// Of one attachment: QR codes, links and texts, and the length of a text.
    static let linksMost = 200
    static let textOctetsLongest = 8 * 1024

    static let replyOctetsLongest = 4 * 1024 * 1024
    /// Address space of a worker process, including its program and libraries.
    static let memoryOctetsMost = 768 * 1024 * 1024
    /// Over the life of a worker process. It matters only if the node died before it could kill the process.
    static let processorSecondsMost = 300
    /// A worker process is replaced after this many files, which ends leaks and takeovers.
    static let filesPerProcess = 500
}
