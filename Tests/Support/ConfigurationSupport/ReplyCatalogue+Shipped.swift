package import Bounces
import NodeConfiguration

extension ReplyCatalogue {
    /// The entries of ops/config/replies.yaml.
    package static let shipped = ShippedReplies().catalogue
}
