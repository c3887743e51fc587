package import AdminProtocol
import Bounces
package import CustomerObjects
import MailValues

extension Routes {
    package static let eraseAddress = AdminRoute<ErasureRequest, ErasureReport>(
        "erasures/address", role: .administrator, isForTenants: true,
        "Erase the mail and the history of `address` on all members. `tenant` limits it to one tenant.")
    package static let eraseTenant = AdminRoute<ErasureRequest, ErasureReport>(
        "erasures/tenant", role: .administrator, "Erase the data of the removed `tenant` on all members.")
    package static let erasures = Get<ErasureReport>(
        "erasures", role: .view, isForTenants: true, "Show which members have finished erasing.")
}

package struct ErasureRequest: Codable, Sendable {
    package var address: String?
    package var tenant: String?
    package var reason: String?
    /// Only count the stored messages.
    package var dryRun: Bool?

    package init(address: String?, tenant: String?) { (self.address, self.tenant) = (address, tenant) }
}

package struct ErasureReport: Codable, Sendable {
    package struct Member: Codable, Sendable {
        /// In a dry run: the stored messages that would be deleted, or would lose a recipient.
        package var messages: Int?
        package var isDone = false
        /// For the provider: the number of records that still name an erased address, by the start of their keys.
        package var remaining: [String: Int] = [:]

        package init() {}
    }

    package var schema = AdminAPI.schema
    package var members: [String: Member] = [:]
    package var unanswered: [String: String] = [:]
    /// The first customer objects that name the address. They are settings, so they stay.
    package var objects: [String] = []
    /// What an erasure within one tenant leaves out, and how to erase that.
    package var warning: String?

    package init() {}
}

/// What is to be erased. It travels between members, and is never stored.
package struct ErasureSubject: Codable, Sendable {
    package var address: String?
    package var tenant: String?
    /// Set if a tenant asks, which cannot erase the data of an earlier tenant of its name.
    var sinceMilliseconds: Int64?

    package init(address: String?, tenant: String?) { (self.address, self.tenant) = (address, tenant) }

    /// The subject as far as the author may erase it.
    package func checked(
        for author: ChangeAuthor, in directory: CustomerDirectory
    ) throws(AdminProblem) -> ErasureSubject {
        var subject = ErasureSubject(address: address, tenant: author.tenant)
        if let tenant { subject.tenant = try ObjectKind.tenant.name(from: tenant) }
        guard author.role == .administrator else {
            throw AdminProblem(.forbidden, "this needs the role administrator")
        }
        if let own = author.tenant {
            guard address != nil, subject.tenant == own, let start = directory.start(ofTenant: own) else {
                throw AdminProblem(.forbidden, "this login can only erase an address within \(own)")
            }
            guard directory.record(.tenant, own)?.fields.flag("suspended") == false else {
                throw AdminProblem(.forbidden, "\(own) is suspended", advice: "ask the provider to erase it")
            }
            subject.sinceMilliseconds = start.milliseconds
        }
        try subject.checkNames(in: directory)
        return subject
    }

    private func checkNames(in directory: CustomerDirectory) throws(AdminProblem) {
        if let address, ListAddress(address)?.description.hasSuffix("@" + AddressText.erasedDomain) != false {
            throw AdminProblem(.badRequest, "\"\(address.printable(limit: 100))\" is not a mail address")
        }
        guard let tenant else {
            if address == nil { throw AdminProblem(.badRequest, "`tenant` is missing") }
            return
        }
        let exists = directory.record(.tenant, tenant) != nil
        if address != nil, !exists, directory.lastRemoval(tenant) == nil {
            throw AdminProblem(.notFound, "there is no tenant \(tenant)")
        }
        guard address == nil, exists else { return }
        throw AdminProblem(
            .refused, "the tenant \(tenant) still exists",
            advice: "run `chappe tenant rm \(tenant) --all` first, or delete it from the configuration")
    }
}
