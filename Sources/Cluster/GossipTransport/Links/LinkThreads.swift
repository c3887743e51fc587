import Membership

/// Which of the library's threads serve a channel, as masks for `ZMQ_AFFINITY`. Of several, the first serves only `control`.
struct LinkThreads {
    private static let endpointsMost = 1024

    private let threads: Range<Int>
    private var places: [String: Int] = [:]

    init(_ channel: Channel, of count: Int) { threads = channel == .bulk && count > 1 ? 1..<count : 0..<1 }

    /// The library chooses the first of these with the fewest connections.
    var inward: Int64 { threads.reduce(0) { $0 | 1 << $1 } }

    /// From the last thread down. An endpoint keeps its thread, so that the events of its connections stay in order.
    mutating func outward(to endpoint: String) -> Int64 {
        if places.count > Self.endpointsMost { places = [:] }
        let place = places[endpoint] ?? places.count
        places[endpoint] = place
        return 1 << (threads.upperBound - 1 - place % threads.count)
    }
}
