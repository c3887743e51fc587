extension Array {
    /// The index of the first element that meets the condition, or `count`. All later elements must meet it too.
    @inlinable
    package func partitionPoint(where condition: (Element) -> Bool) -> Int {
        var (low, high) = (0, count)
        while low < high {
            let middle = (low + high) / 2
            if condition(self[middle]) { high = middle } else { low = middle + 1 }
        }
        return low
    }
}
