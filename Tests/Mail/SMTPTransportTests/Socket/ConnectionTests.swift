import Glibc
import MailValues
import Sockets
import Testing

@testable import SMTPTransport

@Suite("A connection")
struct ConnectionTests {
    private let end = ManualConnection(keepsBoundaries: false)

    @Test("sends everything in order although the socket is full for a while", arguments: [false, true])
    func order(isPaused: Bool) {
        end.connection.isPaused = isPaused
        let pieces = (0..<4_000).map { [UInt8](repeating: UInt8($0 % 251), count: 4_096 + $0 % 7) }
        for piece in pieces { end.connection.send(piece) }
        #expect(!end.connection.isWritable)
        var arrived: [UInt8] = []
        while let octets = end.nextWrite() {
            arrived += octets
            end.turn()
        }
        let all = pieces.flatMap { $0 }
        let isWhole = arrived.count == all.count && memcmp(arrived, all, all.count) == 0
        #expect(isWhole)
        #expect(end.connection.isWritable && end.seen.drains == 1)
        end.send("at once")
        #expect(end.nextWrite() == Array("at once".utf8))
    }

    @Test("reads nothing while it is paused, and everything afterwards")
    func pause() {
        end.connection.isPaused = true
        end.feed([UInt8](repeating: 1, count: 20_000))
        #expect(end.seen.octets.isEmpty)
        end.connection.isPaused = false
        end.turn()
        #expect(end.seen.octets.count == EventLoopLane.readOctets)
        end.turn(times: 2)
        #expect(end.seen.octets.count == 20_000)
    }

    @Test("does not keep the loop awake while it is paused with unread input")
    func pausedLoopSleeps() {
        end.connection.isPaused = true
        end.feed([1])
        end.connection.setTimer(milliseconds: 20)
        end.connection.lane.turn(mayWait: true)
        #expect(end.seen.timers == 1)
    }

    @Test("notices while it is paused that the peer has gone")
    func pausedHangUp() {
        end.connection.isPaused = true
        end.feed([1, 2])
        end.peerHangsUp()
        end.turn(times: 3)
        #expect(end.seen.octets == [1, 2] && end.seen.reasons == [.closedByPeer])
    }

    @Test(
        "still sends to a peer that has half-closed, and does not keep the loop awake",
        arguments: [false, true])
    func halfClose(isPaused: Bool) {
        end.seen.stays = true
        end.connection.isPaused = isPaused
        end.feed([1])
        end.peerHalfCloses()
        end.turn(times: 3)
        #expect(end.seen.octets == [1] && end.connection.inputHasEnded && !end.seen.isClosed)
        end.connection.setTimer(milliseconds: 20)
        end.connection.lane.turn(mayWait: true)
        #expect(end.seen.timers == 1)
        end.send("250")
        #expect(end.nextWrite() == Array("250".utf8))
    }

    @Test("delivers the peer's last reply before it reports a failed send")
    func failedSend() {
        end.connection.isPaused = true
        end.feed(Array("552 too big".utf8))
        end.peerHangsUp()
        end.send("more content")
        #expect(!end.seen.isClosed && !end.connection.isWritable)
        end.turn(times: 2)
        #expect(end.seen.octets == Array("552 too big".utf8) && end.seen.reasons == [.systemError(EPIPE)])
    }

    @Test("reports its end once, does nothing afterwards, and is freed")
    func closing() {
        weak var freed: Connection?
        do {
            let end = ManualConnection()
            freed = end.connection
            end.connection.setTimer(milliseconds: 0)
            end.connection.close(after: [1])
            end.connection.close(after: [2])
            end.send("late")
            end.feed([3])
            #expect(end.nextWrite() == [1] && end.nextWrite() == nil)
            #expect(end.seen.reasons == [.closedByUs] && end.seen.timers == 0 && end.seen.octets.isEmpty)
        }
        #expect(freed == nil)
    }

    @Test("converts addresses to C and back", arguments: ["192.0.2.1", "2001:db8::25"])
    func addresses(text: String) {
        let address = SocketAddress(IPAddress(text)!, port: 587)
        let copy = SocketAddress { target, _ in
            address.pass { source, size in
                memcpy(target, source, Int(size))
                return 0
            }
        }
        #expect(copy == address)
    }
}
