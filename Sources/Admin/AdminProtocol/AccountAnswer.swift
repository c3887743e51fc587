/// `GET /v1/configuration/account?name=`: whether the loaded account file has this account.
package struct AccountAnswer: Codable, Hashable, Sendable {
    package var schema = AdminAPI.schema
    package var exists: Bool
    package init(exists: Bool) { self.exists = exists }
}
