/// What the import needs from the machine that it runs on.
package struct PostfixMachine {
    package typealias Certificate = (certificate: String, key: String)

    /// The host name, which is Postfix's default for `myhostname`.
    package var name: String
    /// Finds a file that main.cf names. The result has the path at which it was found.
    package var read: (_ path: String) throws(Obstacle) -> SourceFile
    /// Returns the paths at which the node can use a certificate and its key.
    package var adoptCertificate: (Certificate) throws(Obstacle) -> Certificate
    /// Stores a password under a name, and returns the path of its file. A password leaves the import only here.
    package var storePassword: (_ name: String, _ password: String) throws(Obstacle) -> String

    package init(
        name: String, read: @escaping (String) throws(Obstacle) -> SourceFile,
        adoptCertificate: @escaping (Certificate) throws(Obstacle) -> Certificate,
        storePassword: @escaping (String, String) throws(Obstacle) -> String
    ) {
        self.name = name
        self.read = read
        self.adoptCertificate = adoptCertificate
        self.storePassword = storePassword
    }
}
