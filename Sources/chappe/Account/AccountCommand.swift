import ArgumentParser
import Cryptography
import HostSystem

/// `chappe account …`: edits the account file and needs no running node.
struct AccountCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "account", abstract: "List, add and remove accounts that may send mail after a login.",
        discussion:
            "The account file stores SCRAM verifiers, not passwords. Run `chappe reload` after a change.",
        subcommands: [AccountAddCommand.self, AccountRemoveCommand.self, AccountListCommand.self])
}

struct AccountFileOptions: ParsableArguments {
    @Option(name: .customLong("file"), help: "Path of the account file, as set in `authentication.accounts`.")
    var path = "/etc/chappe/accounts"

    var store: AccountStore { AccountStore(path: path) }

    func load() throws -> [Account] {
        do {
            return try store.load()
        } catch {
            throw Complaint(error.description)
        }
    }

    func save(_ accounts: [Account], newOwner: Privileges.Identity? = nil) throws {
        do {
            try store.save(accounts, newOwner: newOwner)
        } catch {
            throw Complaint(error.description)
        }
    }

    static func name(_ text: String) throws -> PreparedName {
        guard let name = PreparedName(text) else {
            throw Complaint("\"\(Table.harmless(text))\" is not a valid account name (RFC 8265 §3)", .usage)
        }
        return name
    }
}
