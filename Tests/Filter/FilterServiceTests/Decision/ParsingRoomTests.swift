import Testing
import Timers

@testable import FilterService
@testable import HostSystem

@Suite("Room for parsed messages") struct ParsingRoomTests {
    @Test("a large message waits for a place, and smaller ones pass it")
    func ranges() async throws {
        let room = ParsingRoom(cores: try #require(Cores(stated: "2")), memory: MemoryLimit(octets: 1 << 30))
        var places: [Latch] = []
        while let place = await room.enter(size: 1 << 20, within: .milliseconds(1)) { places.append(place) }
        #expect(places.count == 8)
        for size in [4 << 10, 80 << 10] { #expect(await room.enter(size: size) != nil) }
        async let next = room.enter(size: 1 << 20)
        places[0].open()
        #expect(await next != nil)
    }
}
