import LocalSubmission
import MailValues
import MessageFormat

/// Messages of local programs get domains and an author, and lose nothing on the way.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    if let spooled = try? Submission(octets: Array("chappe-spool 1\n".utf8) + octets) {
        precondition((try? Submission(octets: spooled.octets)) == spooled, "what is written is read again")
    }
    let rules = HeaderRules(authenticationServiceIDs: [])
    let domain = Domain("mx.example.org")
    if let completed = HeaderEdit([octets], rules: rules).content(completingAddressesWith: domain) {
        let result = Array(completed.joined())
        let added = result.count - octets.count
        precondition(added > 0 && added % ("@mx.example.org".utf8.count) == 0, "whole domains are added")
        var rest = octets[...]
        for octet in result where octet == rest.first { rest.removeFirst() }
        precondition(rest.isEmpty, "every octet is still there, in its order")
        let again = HeaderEdit([result], rules: rules)
        precondition(
            again.isTooLong || again.content(completingAddressesWith: domain) == nil,
            "nothing is left to complete")
    }
    let header = HeaderEdit([octets], rules: rules)
    if let replaced = header.content(replacingAddresses: { _, _ in Mailbox(localPart: "a", domain: domain) })
    {
        let again = HeaderEdit(replaced, rules: rules)
        precondition(
            header.isTooLong || again.isTooLong || again.fromCount == header.fromCount,
            "rewriting adds no From")
    }
    var input = MessageInput(dotEnds: count % 2 == 0)
    let cut = count == 0 ? 0 : Int(octets[0]) % count
    input.take(octets[..<cut])
    input.take(octets[cut...])
    input.finish()
    let user = LocalUser(name: "anna", comment: String(decoding: octets.prefix(40), as: UTF8.self))
    guard let call = try? SendmailCall(program: "sendmail", arguments: ["-t"]),
        let message = try? LocalMessage(call, content: input.content, user: user)
    else { return 0 }
    precondition(!message.recipients.isEmpty, "a message goes to somebody")
    precondition(HeaderScan(message.content).fields.contains { $0.name == .from }, "a message has an author")
    return 0
}
