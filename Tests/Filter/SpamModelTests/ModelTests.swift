import FilterValues
import MailValues
import MessageAnalysis
import SmallFiles
import Testing

@testable import SpamModel

@Suite("Spam model")
struct ModelTests {
    private static let path =
        #filePath.dropLast("Tests/Filter/SpamModelTests/ModelTests.swift".count) + "ops/config/model.bin"
    private static let file = (try? SmallFile(String(path)).read(limitOctets: Model.fileOctetsLongest)) ?? []
    private static let shipped = Result { try Model(file: file) }
    private static let fraud = """
        Dear friend, I am a barrister. My late client left $10,500,000 million dollars in a bank. Kindly reply urgently \
        with your full name to claim this fund as beneficiary!
        """

    private func features(
        _ body: String, subject: String = "Hello", name: String = "Ann Lee", fields: String = "",
        session: (inout MailContext) -> Void = { _ in }
    ) -> MessageFeatures {
        var context = MailContext(receivedAt: Timestamp(seconds: 0))
        session(&context)
        let text = "From: \(name) <ann@example.org>\r\nSubject: \(subject)\r\n\(fields)\r\n\(body)\r\n"
        return MessageFeatures(MessageView(MessageOctets(Array(text.utf8))), context: context)
    }

    @Test(
        "spelling tricks give the plain words",
        arguments: [
            ("Only $19.95, NOW!", "only $ 00 00 now !"), ("a Vïágra Việt 5€", "a viagra viet 0 $"),
            ("a ＦＲＥＥ 𝐅𝐫𝐞𝐞 ⓕⓡⓔⓔ", "a free free free"), ("a pa\u{200B}ss\u{AD}wo\u{301}rd b", "a password b"),
            ("P\u{430}yP\u{410}l Привет", "paypal привет"), ("你好吗 ok", "你 你好 好吗 ok"),
            ("a " + String(repeating: "x", count: Words.wordOctetsLongest + 1) + " b", "a b"),
        ])
    func words(text: String, plain: String) {
        let words = Words(text, countMost: 20)
        #expect(words.all.map { String(decoding: words[$0], as: UTF8.self) }.joined(separator: " ") == plain)
        #expect(words.all.allSatisfy { $0.hash.value == FeatureHash().adding(words[$0]).value })
    }

    @Test("words, pairs, octets and links beyond their limits are not read")
    func limits() {
        let letters = "abcdefghijklmnopqrstuvwxyz"
        var text = ""
        for first in letters { for second in letters { text += "\(first)\(second) " } }
        let long = features(text, subject: text, name: String(text.prefix(90)))
        let limits = [
            MessageFeatures.bodyWordsMost, MessageFeatures.pairsMost, MessageFeatures.subjectWordsMost,
            MessageFeatures.senderWordsMost,
        ]
        for (keys, limit) in zip(long.keys, limits) { #expect(keys.count <= limit && keys.count > limit / 2) }
        #expect(
            Words(String(repeating: " ", count: Words.textOctetsLongest) + "late", countMost: 9).all.isEmpty)
        let links = (0..<Traits.linksMost).map { "http://example.org/\($0)\r\n" }.joined()
        #expect(features(links + "http://192.0.2.1/").keys == features(links).keys)
    }

    @Test("spam is recognised although nobody has trained the filter, and the evidence names words")
    func worksAsShipped() throws {
        let model = try Self.shipped.get()
        let spam = model.finding(for: features(Self.fraud))
        let good = model.finding(
            for: features(
                "Thanks, I think the patch fixes it. Can we discuss it at the meeting on Monday?",
                subject: "Agenda"))
        #expect(spam.weight > 4 && good.weight < 0)
        #expect(spam.evidence.contains("kindly") && good.evidence.contains("thanks"))
        #expect(
            spam.evidence.split(separator: ":").last?.split(separator: ",").count == Model.evidenceWordsMost)
    }

    @Test(
        "the features are those that the model was trained with; after a change, raise the version and train again"
    )
    func featuresAreStable() {
        let sample = features(
            "<p>\(Self.fraud) <a href=\"http://a123.example.top/a.php\">example.com</a>",
            subject: "Re: YOUR PRIZE!",
            fields:
                "Content-Type: text/html; charset=koi8-r\r\nMessage-ID: <1.a@b>\r\nReply-To: a@gmail.com\r\n")
        #expect([Model.version, sample.keys.joined().reduce(0, ^)] == [1, 8_647_848])
    }

    @Test("an answer to a message with ***SPAM*** in its subject gets no points for the mark")
    func mark() {
        #expect(
            features("Yes", subject: "Re: ***SPAM*** Lunch").keys
                == features("Yes", subject: "Re: Lunch").keys)
    }

    @Test("our own users get no points for sending from home", arguments: MailDirection.allCases)
    func ownUsers(direction: MailDirection) {
        let home = features("Yes") {
            ($0.direction, $0.helloName, $0.reverseName) = (direction, "laptop", .missing)
        }
        #expect((home.keys == features("Yes").keys) == (direction != .incoming))
    }

    @Test(
        "the model alone never tags mail in Russian, Chinese or German",
        arguments: [
            "Скидки только для вас!", "优惠发票请联系",
            "Sehr geehrter Herr Meier, vielen Dank für Ihre Anfrage. Anbei erhalten Sie unser Angebot. Mit freundlichen Grüßen",
        ])
    func otherLanguages(text: String) throws {
        let model = try Self.shipped.get()
        #expect(features(text).isOtherLanguage && model.pointsOtherLanguage[.infinity] < 5)
        #expect(model.finding(for: features(text)).weight < 5 && !features(Self.fraud).isOtherLanguage)
    }

    @Test("the model alone never reaches the quarantine, and neither does it with a weak rule")
    func neverQuarantines() throws {
        let model = try Self.shipped.get()
        // The quarantine begins 2 points above the lowest rate of the table.
        let lowestRate = try #require(model.threshold(falsePositiveRate: 0.0005))
        #expect(model.points[.infinity] <= lowestRate)
    }

    @Test("authentication alone earns nothing; the model alone never tags a sender in the domain of its name")
    func namedSender() throws {
        let (model, fraud) = (try Self.shipped.get(), features(Self.fraud))
        #expect(model.finding(for: fraud, circumstances: .authenticated) == model.finding(for: fraud))
        #expect(model.finding(for: fraud).weight > 5)
        #expect((2.0..<4.0).contains(model.finding(for: fraud, isSenderNamed: true).weight))
    }

    @Test(
        "a request for a quotation does not resemble spam because of its language",
        arguments: [
            "Sehr geehrter Herr Albers, bitte senden Sie uns ein Angebot über 40 Regale mit Lieferung im März. Mit freundlichen Grüßen",
            "Bonjour Madame, pourriez-vous nous envoyer un devis pour 40 étagères, avec livraison en mars ? Cordialement",
            "Estimado señor Gil, le rogamos que nos envíe un presupuesto de 40 estanterías para marzo. Un cordial saludo",
        ])
    func quotation(text: String) throws {
        let finding = try Self.shipped.get().finding(for: features(text, subject: "40 x 200 cm"))
        #expect(finding.weight < 2.5)
        #expect(
            finding.weight < 0
                || !["freundlichen", "bonjour", "estimado"].contains { finding.evidence.contains($0) })
    }

    @Test("2 false positives in 1,000 are 5 points, and a rate outside the table has no threshold")
    func thresholds() throws {
        let model = try Self.shipped.get()
        #expect(
            [0.002, 0.0001, 0.5].map { model.threshold(falsePositiveRate: $0)?.rounded() } == [5, nil, nil])
        #expect(model.points[.infinity] <= Model.findingKind.weight)
    }

    @Test("a foreign, newer, cut or changed file is refused")
    func badFiles() throws {
        try #require(Self.file.count > 100)
        func changed(at index: Int) -> [UInt8] {
            var file = Self.file
            file[index] ^= 8
            return file
        }
        let cases: [([UInt8], ModelFileError)] = [
            ([], .notAModel), (changed(at: 12), .otherVersion(9, needed: 1)), (changed(at: 99), .damaged),
            (Array(Self.file.prefix(14)), .damaged),
        ]
        for (file, error) in cases { #expect(throws: error) { try Model(file: file) } }
        #expect(throws: ModelFileError.invalid) { try Model(content: Self.file[20...].dropLast()) }
    }
}
