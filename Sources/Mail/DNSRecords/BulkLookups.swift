/// Marks the lookups of a large job, such as one tenant's mailing. Its dead names then cannot take all places in the resolver.
package enum BulkLookups {
    @TaskLocal package static var areCurrent = false
}
