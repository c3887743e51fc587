import AdminProtocol
import CustomerObjects
import CustomerService
import FoundationEssentials
import MailValues
import NodeConfiguration
import RoutingPolicy

/// Reads the input as a change in the log, as the writer's appointment, as an object of each kind in a request, as a
/// shared configuration, as a backup's list of files, and as a control panel's table.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    let (now, author) = (Timestamp(seconds: 0), ChangeAuthor(name: "", role: .administrator, tenant: nil))
    let directory = CustomerDirectory { now }
    if let entry = LogEntry(octets: octets[...]) {
        precondition(LogEntry(octets: entry.octets[...]) == entry)
    }
    let erasure = Erasure(ErasureSubject(address: "a@b", tenant: nil), key: "", at: now)
    let stored = ObjectRecord(octets: octets).flatMap { Erasure($0) }
    _ = Erasures([stored ?? erasure]).rest(ofHistory: [octets], at: now)
    if let appointment = Appointment(octets: octets) {
        precondition(Appointment(octets: appointment.octets) == appointment)
    }
    if let record = ObjectRecord(octets: octets) {
        directory.apply([record])
        _ = (record.body(withSecrets: true), record.routing, directory.domain(Domain(record.name)))
        _ = (
            directory.account(record.name), directory.webhooks(for: record.tenant),
            directory.keys(at: record.name, for: record.name), directory.warning(about: record)
        )
    }
    if let bundle = ConfigurationBundle(octets: octets) {
        precondition(
            bundle.fileDigests.keys.allSatisfy {
                !$0.utf8.split(separator: 0x2F).contains { $0.elementsEqual("..".utf8) }
            })
        precondition(bundle.revivedCredentials(after: bundle, earlier: [bundle]).isEmpty)
    }
    if let backup = NodeBackup.decoded(octets) {
        precondition(backup.inputs.keys.allSatisfy { !$0.split(separator: "/").contains("..") })
    }
    if let file = try? PanelImport.File(name: "", octets: octets) {
        let objects = PanelImport([file], onto: [:], PanelImport.Defaults()).objects
        precondition(objects.allSatisfy { $0.kind != nil && $0.body.text("name") != nil })
    }
    guard let body = try? JSONDecoder().decode(ObjectBody.self, from: Data(octets)) else { return 0 }
    // Making an RSA key would take most of the time.
    for kind in ObjectKind.allCases where kind != .key || body.fields["privateKey"] != nil {
        var draft = ChangeDraft(directory, ConfiguredNames(), by: author, number: 1, at: now)
        guard let change = try? PreparedChange(ObjectChange(kind, body), by: author, in: directory),
            (try? draft.add(change)) != nil
        else { continue }
        precondition(
            draft.records.allSatisfy { ObjectRecord(octets: $0.octets) == $0 && $0.key == change.key })
    }
    return 0
}
