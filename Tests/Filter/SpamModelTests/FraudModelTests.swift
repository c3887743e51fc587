import FilterValues
import MailValues
import SmallFiles
import Testing

@testable import MessageAnalysis
@testable import SpamModel

@Suite("Fraud model")
struct FraudModelTests {
    private static let path =
        #filePath.dropLast("Tests/Filter/SpamModelTests/FraudModelTests.swift".count) + "ops/config/fraud.bin"
    private static let file = (try? SmallFile(String(path)).read(limitOctets: Model.fileOctetsLongest)) ?? []
    private static let shipped = Result { try FraudModel(file: file) }
    private static let favour = """
        Are you at your desk? I need you to buy some gift cards for a client. I am in a meeting and cannot take \
        calls. Keep this between us, and send me the codes.
        """

    private func view(_ body: String, from author: String = "Ann Lee <al7741@gmail.com>") -> MessageView {
        MessageView(
            MessageOctets(Array("From: \(author)\r\nSubject: Today\r\n\r\n\(body)\r\n".utf8))
        )
    }

    private func features(_ view: MessageView) -> FraudFeatures {
        FraudFeatures(view, MessageFeatures(view, context: MailContext(receivedAt: Timestamp(seconds: 0))))
    }

    private func finding(
        _ body: String, circumstances: Circumstances = [], spamPoints: Double = 0
    ) throws -> Finding? {
        try Self.shipped.get().finding(
            for: features(view(body)), circumstances: circumstances, spamPoints: spamPoints)
    }

    @Test(
        "the evidence names the kind of fraud",
        arguments: [
            (favour, FraudModel.Kind.request),
            (
                "Your protection plan was renewed, and $399.99 will be debited from your account. If you did not "
                    + "authorize this charge, call our support at +1 808 555 0142 within 24 hours for a refund.",
                .callback
            ),
            (
                "A document was shared with you. Sign in with your work e-mail and password to view it: "
                    + "https://files-review.pages.dev/login", .login
            ),
        ])
    func kinds(text: String, kind: FraudModel.Kind) throws {
        let found = try #require(try finding(text))
        #expect(found.weight >= 5 && found.evidence == "resembles \(kind.rawValue)")
    }

    @Test(
        "a firm's ordinary letters are not tagged",
        arguments: [
            "Please find attached our invoice 2026. Payment is due within 30 days. Thank you for your business.",
            "Sehr geehrter Herr Roth, bitte senden Sie uns ein Angebot über 40 Paletten. Mit freundlichen Grüßen",
            "Your appointment is on Monday at 9:30. To move it, call the practice on 020 7946 0011.",
            "Your receipt #2291. $45.00 paid with Mastercard 0021. Download invoice: https://pay.test/i/8 "
                + "Questions? Call +1 415-555-0102.",
            "Dear customer, your mailbox moves to a new server on Saturday. Incoming messages will be held. You "
                + "may need to sign in to webmail again. Your password stays the same. https://elm.statuspage.io",
        ])
    func letters(text: String) throws {
        let letter = features(view(text, from: "Elm Road Dental <desk@elmroad-dental.co.uk>"))
        let found = try Self.shipped.get().finding(for: letter, circumstances: [], spamPoints: 0)
        #expect(found?.weight ?? 0 < 5)
    }

    @Test("both models together give the points of the higher one, which never reach the quarantine")
    func points() throws {
        let alone = try #require(try finding(Self.favour)).weight
        #expect(alone <= 6)
        #expect(try finding(Self.favour, spamPoints: 2)?.weight == alone - 2)
        #expect(try finding(Self.favour, spamPoints: -1)?.weight == alone + 1)
        #expect(try finding(Self.favour, spamPoints: 7) == nil)
    }

    @Test(
        "our own clients, mailing lists and bounces are exempt",
        arguments: [Circumstances.ownClient, .mailingList, .bounce])
    func exempt(circumstances: Circumstances) throws {
        #expect(try finding(Self.favour, circumstances: circumstances) == nil)
    }

    @Test("the words of attachments count, up to their limit")
    func fileWords() {
        var message = view("")
        let before = features(message).keys[0].count
        let letters = "abcdefghijklmnopqrstuvwxyz"
        message.fileTexts = [letters.flatMap { first in letters.flatMap { Array("q\(first)\($0) ".utf8) } }]
        // A few words share a key.
        let added = features(message).keys[0].count - before
        #expect((FraudFeatures.fileWordsMost - 10...FraudFeatures.fileWordsMost).contains(added))
    }

    @Test("a damaged file is refused")
    func damaged() {
        #expect(throws: ModelFileError.damaged) { try FraudModel(file: Self.file.dropLast()) }
        #expect(throws: ModelFileError.notAModel) { try Model(file: Self.file) }
    }
}
