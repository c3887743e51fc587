internal import COctets

/// Begins to load memory into the processor's cache, and does not wait for it.
///
/// Other work pushes a table out of the cache between two messages. Its lookups would then wait for memory one by one.
package func prefetch(_ octets: UnsafeRawBufferPointer) { prefetch_octets(octets.baseAddress, octets.count) }
