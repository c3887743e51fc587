import Cryptography

/// Orders about entries, with one more signature of the operator that covers them all.
///
/// A member that gets the whole batch verifies only that signature. Each order keeps its own, for the store, for members
/// that get it later, and for version 0.2.0.
package struct OrderBatch: Sendable {
    package var orders: [Order]
    /// Empty if there is none.
    package var signature: [UInt8]

    package init(_ orders: [Order], signature: [UInt8]) {
        (self.orders, self.signature) = (orders, signature)
    }

    package init(_ orders: [Order], cluster: ClusterID, signer: OperatorSigner) {
        self.init(orders, signature: [])
        signature = signer.sign(signed(in: cluster))
    }

    /// If it is false, the orders must be verified one by one.
    ///
    /// The key must be the one that the orders name, and not removed. Otherwise a removed key could vouch for a new order
    /// that repeats one of its listed signatures.
    package func isSigned(for book: AdmissionBook) -> Bool {
        let grants = signature.dropFirst(Ed25519.signatureOctets)
        guard let seal = OperatorSeal(signature),
            book.removedOperators.allow(signature, root: book.operatorKey),
            orders.allSatisfy({
                $0.subject.kind == .entry && $0.signature.dropFirst(Ed25519.signatureOctets) == grants
            })
        else { return false }
        return seal.isGood(for: signed(in: book.cluster), root: book.operatorKey, in: book.cluster)
    }

    private func signed(in cluster: ClusterID) -> [UInt8] {
        var text = SignedText(.orderBatch)
        text.add(cluster.octets)
        for order in orders { text.add(OrderFact(order).octets) }
        return text.octets
    }
}
