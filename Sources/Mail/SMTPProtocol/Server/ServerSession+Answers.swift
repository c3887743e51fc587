import MailValues

/// What follows from an answer of the receiver.
extension ServerSession {
    /// An answer, with those that make no sense for the question turned into "not now".
    private enum Decision {
        case yes(Reply?)
        case no(Reply)
        case excused(Reply)
    }

    mutating func settle(_ asked: Asked, _ answer: Answer, _ now: Timestamp, _ actions: inout [ServerAction])
    {
        switch asked {
        case .authentication: return settleAuthentication(answer, &actions)
        case .authenticationEnd(let reply):
            state = .commands
            return refuse(reply, &actions)
        case .connection, .xclient, .hello, .mail, .recipient, .endOfMessage: break
        }
        let decision = Self.decision(answer)
        // A refused question of the end of data leaves no transaction; the receiver knows that by itself.
        if case .endOfMessage = asked { transaction = nil }
        state = .commands
        switch decision {
        case .yes(let reply): accept(asked, reply, &actions)
        case .no(let reply): decline(asked, reply, &actions)
        case .excused(let reply):
            excuseContent()
            // The client's RSET after each such message is no idle command.
            junkCount = 0
            if endsAfterMessage { return end(reply, &actions) }
            actions.append(.send(reply))
        }
    }

    private static func decision(_ answer: Answer) -> Decision {
        switch answer {
        case .accept: .yes(nil)
        case .reply(let reply): reply.isPositive ? .yes(reply) : .no(reply)
        case .refuse(let reply): .no(reply)
        case .decline(let reply): .excused(reply)
        case .challenge, .authenticated: .no(.receiverFailed)
        }
    }

    private mutating func accept(_ asked: Asked, _ reply: Reply?, _ actions: inout [ServerAction]) {
        switch asked {
        case .connection:
            if isDraining { return end(.shuttingDown, &actions) }
            actions.append(.send(reply ?? settings.greeting))
        case .xclient(let facts):
            self.facts = facts
            greeted = .no
            account = facts.login
            // The client that was named is judged like one that has just come; then it is greeted.
            ask(.connection, .connection, &actions)
        case .hello(let isExtended):
            greeted = isExtended ? .ehlo : .helo
            // The lines of EHLO are ours to say, whatever the receiver would like to add.
            let situation = situation(mayXclient: mayXclient)
            actions.append(
                .send(isExtended ? settings.ehlo(situation, wallTime: facts.connectedAt) : settings.helo))
        case .mail(let opened):
            transaction = opened
            transactionCount += 1
            actions.append(.send(reply ?? .senderTaken))
        case .recipient:
            transaction?.recipientCount += 1
            actions.append(.send(reply ?? .recipientTaken))
        case .endOfMessage:
            errorCount = 0
            junkCount = 0
            if endsAfterMessage { return end(reply ?? .messageTaken, &actions) }
            actions.append(.send(reply ?? .messageTaken))
        case .authentication, .authenticationEnd: break
        }
    }

    private mutating func decline(_ asked: Asked, _ reply: Reply, _ actions: inout [ServerAction]) {
        switch asked {
        case .connection: end(reply, &actions)  // RFC 5321 §3.1 would let it talk on, to hear 503 each time
        case .endOfMessage where endsAfterMessage: end(reply, &actions)
        case .recipient where !reply.isPermanent:
            excuseContent()
            refuse(reply, &actions)
        case .xclient, .hello, .mail, .recipient, .endOfMessage, .authentication, .authenticationEnd:
            refuse(reply, &actions)
        }
    }
}
