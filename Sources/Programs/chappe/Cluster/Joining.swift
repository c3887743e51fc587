import AdminClient
import AdminProtocol
import Cryptography
import MailValues
import Membership

/// Sends the request of `chappe join` to one member after the other, until one decides.
struct Joining {
    private enum Credential {
        case token(String)
        case operatorKey(Ed25519PrivateKey)
    }

    /// Long enough for the members to notice a death.
    private static let patience = Duration.seconds(20)
    private static let retryInterval = Duration.seconds(1)

    private let credential: Credential
    private let identity: MemberOptions
    private let client: AdminClient
    private let screen: Screen

    init(
        token: String?, key: OperatorKeyOptions, identity: MemberOptions, client: AdminClient, screen: Screen
    ) throws {
        (self.identity, self.client, self.screen) = (identity, client, screen)
        guard let token else {
            do { credential = .operatorKey(try key.load()) } catch let error as Complaint {
                throw Complaint(
                    "--token is missing: `chappe join-cmd` prints one. Without it, \(error.message)", .usage)
            }
            screen.warn(Self.downgradeWarning(after: "a join without a token"))
            return
        }
        guard let known = Token(token) else {
            throw Complaint("invalid token: copy the whole line that `chappe join-cmd` printed", .usage)
        }
        guard screen.now < known.permit.expires else { throw Complaint(JoinRefusal.expired.sentence) }
        credential = .token(token)
    }

    /// Version 0.3.0 cannot verify the admission of a witness or of a replacement.
    static func downgradeWarning(after step: String) -> String {
        "After \(step), no member can go back to version 0.3.0 (runbooks/upgrade.md)."
    }

    func join(through ports: [Endpoint]) throws -> MemberList {
        if try hasUsedLine() { return try client.get(Routes.members) }
        let (progress, end) = (ProgressLine(on: screen), ContinuousClock.now + Self.patience)
        defer { progress.clear() }
        while true {  // ends: at the patience
            var failure: any Error = Complaint("\(ports[0]) has no address", .unreachable)
            var refusal: AdminProblem?
            for port in ports {
                var addresses: [String] = []
                do { addresses = try port.addresses } catch { failure = error }
                for address in addresses {
                    do {
                        return try join(at: Endpoint(host: address, port: port.port))
                    } catch AdminClient.Failure.problem(let problem) where problem.code == .unavailable {
                        failure = Complaint(AdminClient.Failure.problem(problem))
                    } catch AdminClient.Failure.problem(let problem) where problem.code == .unconfirmed {
                        refusal = problem
                    }
                }
            }
            guard let refusal else {
                if ports.count > 1 {
                    let all = ports.map { "\($0)" }.joined(separator: ", ")
                    screen.warn(Table.harmless("chappe: the join has failed at each of \(all)"))
                }
                throw failure
            }
            progress.show("waiting for the members to consent")
            guard .now < end, screen.pause(Self.retryInterval) != nil else {
                throw Complaint(Table.harmless(refusal.message))
            }
        }
    }

    var isReplacementLine: Bool {
        if case .token(let text) = credential { Token(text)?.permit.name != nil } else { false }
    }

    /// A provisioning tool may run a member's replacement line on that member again.
    private func hasUsedLine() throws -> Bool {
        guard case .token(let text) = credential, let permit = Token(text)?.permit, let name = permit.name
        else { return false }
        let facts = try client.get(Routes.cluster)
        return facts.cluster == "\(permit.cluster)" && facts.name == name
    }

    private func join(at place: Endpoint) throws -> MemberList {
        var request = JoinRequestBody(
            host: place.host, port: place.port, token: "", name: identity.name, address: identity.address)
        switch credential {
        case .token(let text): request.token = text
        case .operatorKey(let key):
            request.token = try token(for: .unknown, OperatorSigner(key))
            let answer = try client.send(request, to: Routes.clusterCard)
            guard let card = ClusterCard(octets: [UInt8](hexDigits: answer.card) ?? []),
                let signer = card.signer(with: key)
            else {
                throw Complaint(
                    "the server at \(place) is not in a cluster of this operator key: check the address")
            }
            request.token = try token(for: card.cluster, signer)
        }
        return try client.send(request, to: Routes.join)
    }

    private func token(for cluster: ClusterID, _ signer: OperatorSigner) throws -> String {
        var random = SecureRandom()
        return Token(
            replacing: try identity.name ?? client.get(Routes.cluster).name, isWitness: false,
            cluster: cluster, signer: signer,
            number: UInt64(clamping: screen.now.milliseconds),
            expires: screen.now + .seconds(Token.replacementDaysLongest * 86_400), using: &random
        ).text
    }
}
