package import AdminProtocol

/// The body of `POST /v1/learning`.
package struct LearnRequest: Codable, Sendable {
    package enum Action: String, Codable, Sendable, CaseIterable { case spam, ham, undo }

    /// One message of the largest usual size fits, in Base64.
    package static let octetsMost = 96 << 20

    package var action: Action
    /// Whole messages in Base64.
    package var messages: [String]?
    /// Queue ids of recent or quarantined messages. For `undo`, also names of lessons.
    package var ids: [String]?
    /// For `undo`: all lessons of this teacher.
    package var by: String?

    package init(_ action: Action, messages: [String]? = nil, ids: [String]? = nil, by: String? = nil) {
        self.action = action
        self.messages = messages
        self.ids = ids
        self.by = by
    }
}

package struct LearnAnswer: Codable, Sendable {
    package struct Item: Codable, Sendable, Equatable {
        package var lesson: String?
        package var subject: String?
        /// The scores before and after the request.
        package var was: Double?
        package var now: Double?
        package var problem: String?

        package init(
            lesson: String? = nil, subject: String? = nil, was: Double? = nil, now: Double? = nil,
            problem: String? = nil
        ) {
            self.lesson = lesson
            self.subject = subject
            self.was = was
            self.now = now
            self.problem = problem
        }
    }

    package var schema = AdminAPI.schema
    /// The messages first, then the ids, in the order of the request.
    package var results: [Item]

    package init(_ results: [Item]) { self.results = results }
}

/// `GET /v1/learning`, newest first.
package struct LessonList: Codable, Sendable {
    package struct Row: Codable, Sendable {
        package var lesson: String
        package var at: Moment
        package var isSpam: Bool
        /// The lesson comes from an answer or is automatic. It is not a person's word.
        package var isAnswered: Bool
        /// The lesson comes from own mail or from proven spam. Nil from an older node.
        package var isAutomatic: Bool?
        package var by: String
        package var subject: String
        /// With `content=true`: the stored lesson in Base64.
        package var content: String?

        package init(_ lesson: Lesson, identity: UInt64, at: Moment, isAnswered: Bool, isAutomatic: Bool) {
            self.isAutomatic = isAutomatic
            self.lesson = Lesson.name(identity)
            self.at = at
            self.isAnswered = isAnswered
            (isSpam, by, subject) = (lesson.isSpam, lesson.by, lesson.subject)
        }
    }

    package var schema = AdminAPI.schema
    package var lessons: [Row] = []
    /// Of all lessons, also those beyond the limit of the request.
    package var spam = 0
    package var good = 0
    package var answered = 0
    /// Automatic lessons: from the mail of our people, and from proven spam. Nil from an older node.
    package var ownMail: Int?
    package var provenSpam: Int?
    /// Entries in the table of who writes to whom.
    package var correspondents = 0

    package init() {}
}
