import FoundationEssentials
import Testing

@testable import RelayNode

@Suite("A change of a message between members")
struct ChangeCallTests {
    private func read<Value: Decodable>(_ value: some Encodable, as type: Value.Type) throws -> Value {
        try JSONDecoder().decode(type, from: JSONEncoder().encode(value))
    }

    @Test("both releases read each other's request, and only the newer one asks for the holders")
    func request() throws {
        let change = RelayNode.MessageChange(id: "1", reason: "a test")
        #expect(try read(RelayNode.ChangeCall(change), as: RelayNode.MessageChange.self).id == "1")
        #expect(try read(RelayNode.ChangeCall(change), as: RelayNode.ChangeCall.self).readsHolders)
        #expect(try !read(change, as: RelayNode.ChangeCall.self).readsHolders)
    }

    @Test("an answer without a warning is the flag of 0.3.0", arguments: [true, false])
    func answer(isChanged: Bool) throws {
        let result = RelayNode.ChangeResult(isChanged: isChanged)
        #expect(try read(result, as: Bool.self) == isChanged)
        #expect(try read(isChanged, as: RelayNode.ChangeResult.self) == result)
    }
}
