import Figures

/// Reads the input as another member's sheets, and as an event. A sheet is the same after it is sent again.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let octets = Array(UnsafeBufferPointer(start: data, count: count))
    var providers = Providers()
    var counted = Sheet(octets: octets[...]) ?? Sheet()
    if let event = CountedEvent(octets, providers: &providers) {
        counted.add(event.counts, to: event.row, as: .tenant)
    }
    _ = (CountedEvent.isAttempt(octets), CountedEvent.identity(ofReport: octets))
    _ = Percentage(String(decoding: octets, as: UTF8.self))?.description
    let own = SheetKey(Period(.hour, number: 1), .tenant, "acme", run: 1)
    for (key, sheet) in SheetBatch.sheets(in: octets[...]) + [(own, counted)] {
        precondition(SheetKey(octets: key.octets[...]) == key)
        precondition(sheet.rows.count > Sheet.rowsMost || Sheet(octets: sheet.octets[...]) == sheet)
        var sum = FigureSum(FigureQuery(days: [key.period.day]), steps: [key.period])
        sum.add(sheet, at: key)
        _ = sum.report
    }
    return 0
}
