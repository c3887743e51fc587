import MailValues
import RoutingPolicy
import Testing

@Test(
    "a list that PowerShell has shortened is reported with its line",
    arguments: [
        "SMTP:carl@example.org\n{SMTP:anna@example.org, smtp:bob@example.org...}\n",
        "SMTP:carl@example.org\n{SMTP:anna@example.org, smtp:bob@exam...\n",
        "mail,proxyAddresses\nanna@example.org,Microsoft.ActiveDirectory.Management.ADPropertyValueCollection\n",
    ])
func shortenedExport(_ text: String) throws {
    let list = try RecipientList(parsing: Array(text.utf8), domain: Domain("example.org"))
    #expect(list.doubts.contains { $0.line == 2 && $0.message.contains("-ExpandProperty") })
}
