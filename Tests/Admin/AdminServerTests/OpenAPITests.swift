import AdminProtocol
import Foundation
import Testing

@testable import AdminServer

@Suite("The OpenAPI document")
struct OpenAPITests {
    struct Sample: Codable {
        enum CodingKeys: String, CodingKey { case count = "n", times, scores, task }
        var count: UInt32
        var times: Set<Moment>
        var scores: [String: Double]?
        var task: StoreTask?
    }

    @Test(
        "has a route's parameters, role and types",
        arguments: [
            #""/v1/a/{id}":{"post":"#, #""x-role":"help-desk""#, #""in":"path","name":"id","required":true"#,
            #""in":"query","name":"b","required":false"#, #""content":{"message/rfc822""#,
            ##"{"$ref":"#/components/schemas/AdminServerTests.OpenAPITests.Sample"}"##,
            #""n":{"type":"integer"}"#, #""required":["n","times"]"#,
            #""times":{"items":{"format":"date-time","type":"string"},"type":"array"}"#,
            #""scores":{"additionalProperties":{"type":"number"},"type":"object"}"#,
            #""task":{"enum":["backup","upgrade","verify"]}"#,
        ])
    func document(part: String) throws {
        let route = AdminRoute<Sample, RawMessage>("a/:id?b", role: .helpDesk, "A test.")
        #expect(
            try OpenAPI.document([route.outline], version: "1").filter { !$0.isWhitespace }.contains(part))
    }
}
