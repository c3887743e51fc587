internal import MailValues
package import ReplicatedFacts

/// An order on its way: any node may say it, for it is signed by the operator.
package struct OrderFact: Fact {
    package var order: Order

    package static let description = FactDescription(
        kind: FactKind(rawValue: 8), name: "order", isUrgent: true, lifetimeLongest: nil,
        bounds: FactBounds(
            keys: 4096, octets: 4 << 20, subjectOctets: Order.subjectOctetsLongest + 2,
            valueOctets: Order.payloadOctetsLongest + 2048, overflow: .refuse))

    package init(_ order: Order) { self.order = order }

    package static func octets(of subject: Order.Subject) -> [UInt8] {
        [UInt8(subject.kind.rawValue >> 8), UInt8(truncatingIfNeeded: subject.kind.rawValue)] + subject.octets
    }

    package static func subject(_ octets: [UInt8]) -> Order.Subject? {
        guard octets.count >= 2 else { return nil }
        let kind = OrderKind(rawValue: UInt16(octets[0]) << 8 | UInt16(octets[1]))
        return Order.Subject(kind, Array(octets.dropFirst(2)))
    }

    /// The order with its subject, so that who stores it needs no more.
    package var octets: [UInt8] {
        var writer = order.fields
        writer.bytes(7, order.signature)
        writer.number(8, UInt64(order.subject.kind.rawValue))
        writer.bytes(9, order.subject.octets)
        return writer.octets
    }

    package init?(octets: [UInt8]) {
        guard let fields = NumberedFields(octets), let kind = UInt16(exactly: fields[8]),
            let by = String(validating: fields.octets(3), as: UTF8.self),
            let reason = String(validating: fields.octets(4), as: UTF8.self)
        else { return nil }
        order = Order(
            unsigned: Order.Subject(OrderKind(rawValue: kind), fields.octets(9)), number: fields[1],
            isLifted: fields[2] != 0, by: by, reason: reason, payload: fields.octets(5),
            expires: fields[6] == 0 ? nil : Timestamp(milliseconds: Int64(clamping: fields[6])))
        order.signature = fields.octets(7)
        guard order.isWithinBounds, OperatorSeal(order.signature) != nil else { return nil }
    }
}
