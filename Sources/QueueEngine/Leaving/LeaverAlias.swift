/// The name under which the cluster service refers to `MemberAvailability`.
package enum Leaver {
    package typealias Standing = MemberAvailability
}
