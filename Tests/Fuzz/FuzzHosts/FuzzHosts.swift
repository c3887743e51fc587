import Foundation
import HostProfiles
import MailValues

/// Reads the input as a sender's name, and as the counts, habits and ruling that another member sends.
@_cdecl("LLVMFuzzerTestOneInput")
func fuzz(_ data: UnsafePointer<UInt8>, _ count: Int) -> CInt {
    let (input, now) = (Data(bytes: data, count: count), Timestamp(seconds: 1_800_000_000))
    if let sender = InsideSender(String(decoding: input, as: UTF8.self)) {
        precondition(InsideSender(sender.description) == sender, "a name is read as it was written")
    }
    var hour = Activity()
    if let counts = try? JSONDecoder().decode(Activity.self, from: input) {
        for _ in 1...2 { hour.add(counts) }
    }
    var habits = (try? JSONDecoder().decode(Habits.self, from: input)) ?? Habits(now: now)
    habits.learn(hour, now: now)
    _ = Restriction(for: SignRules().signs(in: hour, usual: habits.usual(now: now), isLifted: false))
    if let ruling = try? JSONDecoder().decode(Ruling.self, from: input) {
        var standing = Standing()
        standing.apply(ruling)
        _ = standing.current(now: now, includingWatched: true)
        _ = HostReport(HostRow(.account("anna")), history: standing.history).lines
    }
    return 0
}
