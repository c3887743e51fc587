/// Keeps a value on the heap, and copies it only if it changes while it is shared.
///
/// Swift copies a struct field by field, and counts a reference for each string and array. With its fields in here, a
/// large struct is one reference.
@usableFromInline
package struct CopyOnWrite<Value: Sendable>: Sendable {
    @usableFromInline
    final class Storage: @unchecked Sendable {
        // @unchecked: it changes only while there is a single reference to it.
        @usableFromInline var value: Value

        @inlinable
        init(_ value: Value) { self.value = value }
    }

    @usableFromInline var storage: Storage

    @inlinable
    package init(_ value: Value) { storage = Storage(value) }

    @inlinable
    package var value: Value {
        @inline(__always) _read { yield storage.value }
        @inline(__always) _modify {
            if !isKnownUniquelyReferenced(&storage) { detach() }
            yield &storage.value
        }
    }

    @inlinable @inline(never)
    mutating func detach() { storage = Storage(storage.value) }
}

extension CopyOnWrite: Equatable where Value: Equatable {
    @inlinable
    package static func == (left: Self, right: Self) -> Bool { left.value == right.value }
}
