import Glibc

/// A C library that only the worker process loads, so that the node does not map it and what it depends on.
///
/// It is never unloaded. The types of its functions are written out, because Debian's package with zbar's header
/// installs ImageMagick and GTK. The number in the file's name fixes them.
struct SharedLibrary {
    struct Missing: Error, CustomStringConvertible {
        let name: String
        var description: String { "\(name) cannot be loaded" }
    }

    /// Has the package's copy of libzbar. A library of the system comes first, because it gets Debian's updates.
    private static let privateFolder = "/usr/lib/chappe/"

    private let name: String
    private let handle: UnsafeMutableRawPointer

    init(_ name: String) throws(Missing) {
        let flags = RTLD_NOW | RTLD_LOCAL
        guard let handle = dlopen(name, flags) ?? dlopen(Self.privateFolder + name, flags) else {
            throw Missing(name: name)
        }
        (self.name, self.handle) = (name, handle)
    }

    /// `Function` must be a type with `@convention(c)`.
    func function<Function>(_ symbol: String) throws(Missing) -> Function {
        guard let address = dlsym(handle, symbol) else { throw Missing(name: name) }
        return unsafeBitCast(address, to: Function.self)
    }
}
