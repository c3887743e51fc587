package import AdminProtocol

/// An object of an import, with the line that it comes from.
package struct ImportedObject: Sendable {
    package struct Place: Sendable, CustomStringConvertible {
        let file: String
        let line: Int

        package init(file: String, line: Int) { (self.file, self.line) = (file, line) }

        package var description: String { "\(file), line \(line)" }
    }

    package let place: Place
    package var body: ObjectBody

    package init(_ body: ObjectBody, at place: Place) { (self.body, self.place) = (body, place) }

    package var kind: ObjectKind? { body.text("kind").flatMap(ObjectKind.init) }
}
