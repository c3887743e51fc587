/// A function that is linear between given points.
struct Curve: Sendable, Equatable {
    let inputs: [Double]
    let outputs: [Double]

    /// Nil unless there are at least two points, and the inputs rise.
    init?(inputs: [Double], outputs: [Double]) {
        guard inputs.count > 1, inputs.count == outputs.count, Self.rises(inputs) else { return nil }
        self.inputs = inputs
        self.outputs = outputs
    }

    var rises: Bool { Self.rises(outputs) }
    var falls: Bool { Self.rises(outputs.reversed()) }
    var domain: ClosedRange<Double> { inputs[0]...inputs[inputs.count - 1] }

    /// Outside the domain, the value at its nearer end.
    subscript(input: Double) -> Double {
        guard let next = inputs.firstIndex(where: { $0 > input }) else { return outputs[outputs.count - 1] }
        guard next > 0 else { return outputs[0] }
        let share = (input - inputs[next - 1]) / (inputs[next] - inputs[next - 1])
        return outputs[next - 1] + share * (outputs[next] - outputs[next - 1])
    }

    private static func rises(_ values: [Double]) -> Bool { zip(values, values.dropFirst()).allSatisfy(<) }
}
