import ChildProcesses
import Glibc
import Testing

@Suite("A child process")
struct ChildProcessTests {
    /// Runs a shell script, and reads its output to the end. `meanwhile` gets the only reference to the process.
    private func output(
        of script: String, meanwhile: (inout ChildProcess?) -> Void = { _ in }
    ) throws -> (text: String, ending: ChildProcess.Ending?) {
        var ends: [Int32] = [0, 0]
        try #require(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0)
        defer { close(ends[0]) }
        var child: ChildProcess? = try ChildProcess(
            ["/bin/sh", "-c", script], environment: ["WORD": "a b"], output: ends[1])
        close(ends[1])
        var (octets, octet) = ([UInt8](), UInt8(0))
        while read(ends[0], &octet, 1) == 1 {
            octets.append(octet)
            if octets.count == 1 { meanwhile(&child) }
        }
        while let child, child.poll() == nil { sched_yield() }
        return (String(decoding: octets, as: UTF8.self), child?.poll())
    }

    @Test("it gets only the given environment, and reports its exit code")
    func environment() throws {
        let (text, ending) = try output(of: #"echo "$WORD,$HOME"; echo error >&2; exit 3"#)
        #expect(text == "a b,\nerror\n")
        #expect(ending == .exit(code: 3))
    }

    @Test("it does not inherit a descriptor without O_CLOEXEC")
    func descriptors() throws {
        let open = fcntl(STDERR_FILENO, F_DUPFD, 500)
        defer { close(open) }
        #expect(try output(of: "test -e /proc/self/fd/\(open) || echo closed").text == "closed\n")
    }

    @Test("it reads the given input, and without an environment it gets that of this process")
    func input() throws {
        var ends: [Int32] = [0, 0]
        try #require(socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0)
        defer { for end in ends { close(end) } }
        let line = String(cString: try #require(getenv("PATH"))) + "\n"
        write(ends[0], line, line.utf8.count)
        let script = #"read -r path; echo discarded && test "$path" = "$PATH" && exit 3"#
        let child = try ChildProcess(
            ["/bin/sh", "-c", script], environment: nil, input: ends[1], output: nil)
        #expect(child.wait() == .exit(code: 3))
    }

    @Test("terminate sends SIGTERM")
    func terminates() throws {
        #expect(try output(of: "echo; exec tail -f /dev/null") { $0?.terminate() }.ending == .signal(SIGTERM))
    }

    @Test("its own children end with the last reference")
    func killsGroup() throws {
        #expect(try output(of: "tail -f /dev/null & echo; wait") { $0 = nil }.text == "\n")
    }

    @Test("a directory or a missing file is no program")
    func finds() {
        #expect(ChildProcess.find("sh")?.hasSuffix("/sh") == true)
        #expect(["/usr", "no-such-program", "/etc/passwd"].compactMap(ChildProcess.find) == [])
        #expect(throws: ChildProcess.StartFailure.self) {
            try ChildProcess(["/no/such"], environment: [:], output: STDERR_FILENO)
        }
    }
}
