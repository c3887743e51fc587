/// The node's own certificate for outgoing connections, and the hosts that get it.
///
/// Other hosts do not: some ask every client for a certificate, and end the handshake if they cannot verify it.
package struct ClientCertificate: Sendable {
    private let context: TLSClientContext
    private let isForHost: @Sendable (String) -> Bool

    package init(context: TLSClientContext, isForHost: @escaping @Sendable (String) -> Bool) {
        (self.context, self.isForHost) = (context, isForHost)
    }

    func context(for host: String) -> TLSClientContext? { isForHost(host) ? context : nil }
}
