/// The process at the other end of the admin socket, as reported by the kernel, or a user of the web page.
package struct Caller: Hashable, Sendable {
    package var uid: UInt32
    package var gid: UInt32
    package var pid: Int32
    /// The name of a user of the web page, which has checked the user's role. The three numbers then mean nothing.
    package private(set) var login: String?

    package init(login: String) {
        self.init(uid: .max, gid: .max, pid: 0)
        self.login = login
    }

    package init(uid: UInt32, gid: UInt32, pid: Int32) {
        self.uid = uid
        self.gid = gid
        self.pid = pid
    }

    /// As it stands in holds, ledger lines and events: `operator:1000`, or `web:anna`.
    package var recordName: String { login.map { "web:\($0)" } ?? "\(Self.recordPrefix)\(uid)" }
    private static let recordPrefix = "operator:"

    /// A recorded name for display: `operator (uid 1000)`. Names of other kinds are returned unchanged.
    package static func displayName(of name: String) -> String {
        guard name.hasPrefix(recordPrefix), let uid = UInt32(name.dropFirst(recordPrefix.count)) else {
            return name
        }
        return uid == 0 ? "operator (root)" : "operator (uid \(uid))"
    }
}
