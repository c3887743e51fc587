/// What a rate counts.
enum Meter: String, CaseIterable, Sendable {
    case messages
    /// Connections that are opened.
    case openings

    func cause(_ rate: Rate) -> PaceWait.Cause { self == .messages ? .rate(rate) : .connectionRate(rate) }
}

/// One value for each meter.
struct Metered<Value: Sendable & Equatable>: Sendable, Equatable {
    private var messages: Value
    private var openings: Value

    init(_ value: Value) { (messages, openings) = (value, value) }

    subscript(meter: Meter) -> Value {
        get { meter == .messages ? messages : openings }
        set { if meter == .messages { messages = newValue } else { openings = newValue } }
    }
}

extension PaceLimits {
    subscript(meter: Meter) -> [Rate] {
        get { meter == .messages ? rates : connectionRates }
        set { if meter == .messages { rates = newValue } else { connectionRates = newValue } }
    }
}

extension PaceLane {
    subscript(meter: Meter) -> SlidingCounts { meter == .messages ? messages : openings }
}
