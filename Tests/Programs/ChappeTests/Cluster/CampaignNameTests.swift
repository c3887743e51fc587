import ArgumentParser
import Testing

@testable import chappe

@Suite("Names of the campaign commands")
struct CampaignNameTests {
    @Test("both names lead to the same commands", arguments: ["campaign", "verdict"])
    func names(_ name: String) throws {
        #expect(try Chappe.parseAsRoot([name, "ls"]) is CampaignListCommand)
        #expect(try Chappe.parseAsRoot([name, "show", "body:00"]) is CampaignShowCommand)
        #expect(try Chappe.parseAsRoot([name, "revoke", "body:00"]) is CampaignRevokeCommand)
        #expect(
            try Chappe.parseAsRoot([name, "add", "body:00", "--reason", "spam", "--ttl", "1h"])
                is CampaignAddCommand)
    }
}
