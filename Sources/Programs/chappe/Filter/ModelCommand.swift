import ArgumentParser
import FilterService
import MessageAnalysis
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
        @OptionGroup var source: FilterSource

        func perform(on screen: Screen) throws -> Outcome {
            let filter = try source.filter(offline: true, on: screen)
            for row in try ScoreRow.list(at: list) {
                let message = try row.get().message(now: screen.now)
                // The filter adds the links and the text of attachments.
                let view =
                    message.view.parts.contains(where: \.isFile)
                    ? Blocking.run { await filter.assess(message).message.view } : message.view
                let features = MessageFeatures(view, context: message.context)
                let fields = [
                    #""version":\#(Model.version)"#, #""other_language":\#(features.isOtherLanguage)"#,
                    #""keys":\#(features.keys)"#, #""fraud_version":\#(FraudModel.version)"#,
                    #""fraud_keys":\#(FraudFeatures(view, features).keys)"#,
                ]
                screen.say("{" + fields.joined(separator: ",").filter { $0 != " " } + "}")
            }
            return .ok
        }
    }
}
