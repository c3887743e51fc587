/// Marks lookups that must not wait behind the backlog of another customer. They have queues of their own.
package enum PreferredLookups {
    @TaskLocal package static var areCurrent = false
}
