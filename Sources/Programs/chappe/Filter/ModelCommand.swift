import ArgumentParser
import FilterService
import SpamModel

struct ModelCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "model", abstract: "Prepare mail for training a spam model.",
        subcommands: [Features.self])

    struct Features: ScreenCommand {
        static let configuration = CommandConfiguration(
            abstract: "Print the features of messages, one JSON line each.",
            discussion:
                "The script ops/model/train in Chappe's source runs this command and writes a model file.")

        @Argument(help: "A list of messages, as for `chappe score --list`.") var list: String

        func perform(on screen: Screen) throws -> Outcome {
            for row in try ScoreRow.list(at: list) {
                let message = try row.get().message(now: screen.now)
                let features = MessageFeatures(message.view, context: message.context)
                let groups = features.keys.map { "[" + $0.map { String($0) }.joined(separator: ",") + "]" }
                screen.say(
                    #"{"version":\#(Model.version),"other_language":\#(features.isOtherLanguage),"keys":[\#(groups.joined(separator: ","))]}"#
                )
            }
            return .ok
        }
    }
}
