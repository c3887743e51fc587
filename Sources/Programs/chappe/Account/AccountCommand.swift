import ArgumentParser
import Cryptography
import HostSystem
import NodeConfiguration

/// `chappe account …`: edits the account file and needs no running node.
struct AccountCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "account", abstract: "List, add and remove accounts that may send mail after a login.",
        discussion:
            "The account file stores SCRAM verifiers, not passwords. Run `chappe reload` after a change.",
        subcommands: [
            AccountAddCommand.self, AccountRemoveCommand.self, AccountListCommand.self,
            AccountTOTPCommand.self,
        ])
}

struct AccountFileOptions: ParsableArguments {
    /// A path that records whether it came from the command line.
    struct Path: ExpressibleByArgument {
        var given: String?
        var defaultValueDescription: String { "/etc/chappe/accounts" }

        init() {}
        init(argument: String) { given = argument }
    }

    @Option(name: .long, help: "Path of the account file. Overrides the path from --config.")
    var file = Path()

    @Option(
        name: .long, help: "Use the account file that this configuration sets in `authentication.accounts`.")
    var config: String?

    var path: String { file.given ?? file.defaultValueDescription }

    mutating func validate() throws {
        guard file.given == nil, let config else { return }
        guard let configured = Configuration.accountsFile(path: config) else {
            throw ValidationError(
                "cannot read `authentication.accounts` from \(config): set it there, or use --file")
        }
        file.given = configured
    }

    var store: AccountStore { AccountStore(path: path) }

    func load() throws -> [Account] {
        do {
            return try store.load()
        } catch {
            throw Complaint(error.description)
        }
    }

    func change(
        mayCreate: Bool = false, newOwner: Privileges.Identity? = nil,
        _ body: (inout [Account]) throws -> Void
    ) throws {
        do {
            try store.change(mayCreate: mayCreate, newOwner: newOwner, body)
        } catch let error as AccountStoreError {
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
