import Glibc

/// Reads a password from the terminal without echo, or from the first line of standard input.
enum PasswordEntry {
    static func read(on screen: Screen) throws -> String {
        guard isatty(STDIN_FILENO) == 1 else {
            guard let line = readLine(strippingNewline: true) else {
                throw Complaint("standard input is empty: give the password as its first line", .usage)
            }
            return try plain(line)
        }
        let first = try ask("Password: ", on: screen)
        let second = try ask("Again: ", on: screen)
        guard first == second else {
            throw Complaint("the passwords do not match: nothing was changed", .usage)
        }
        return try plain(first)
    }

    /// Removes a byte order mark, and refuses invalid UTF-8.
    static func plain(_ line: String) throws -> String {
        // Invalid UTF-8 is decoded as U+FFFD, which would silently change the password.
        guard !line.unicodeScalars.contains("\u{FFFD}") else {
            throw Complaint(
                "the password is not in UTF-8: set the terminal to UTF-8, or convert the file (iconv -t UTF-8)",
                .usage)
        }
        return line.unicodeScalars.first == "\u{FEFF}" ? String(line.unicodeScalars.dropFirst()) : line
    }

    private static func ask(_ prompt: String, on screen: Screen) throws -> String {
        var old = termios()
        tcgetattr(STDIN_FILENO, &old)
        var silent = old
        silent.c_lflag &= ~tcflag_t(ECHO)
        tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent)
        defer { tcsetattr(STDIN_FILENO, TCSAFLUSH, &old) }
        screen.warn(prompt)
        guard let line = readLine(strippingNewline: true) else {
            throw Complaint("no password was given", .usage)
        }
        return line
    }
}
