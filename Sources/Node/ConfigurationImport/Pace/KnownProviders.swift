/// The MX hosts of large mailbox providers whose domains do not name them.
enum KnownProviders {
    /// Each line has the provider, the suffix of its MX hosts, and its domains. `yahoo.*` stands for each country's.
    private static let table = """
        google google.com gmail.com googlemail.com google.com
        yahoo-japan yahoo.co.jp yahoo.co.jp
        yahoo yahoodns.net yahoo.* ymail.com rocketmail.com aol.* aim.com verizon.net
        yahoo yahoodns.net att.net sbcglobal.net bellsouth.net pacbell.net swbell.net ameritech.net
        outlook olc.protection.outlook.com hotmail.* outlook.* live.* msn.com windowslive.com
        apple icloud.com icloud.com me.com mac.com
        orange orange.fr orange.fr wanadoo.fr
        gmx gmx.net gmx.net gmx.de gmx.at gmx.ch gmx.com
        netease netease.com 163.com 126.com yeah.net
        tencent qq.com qq.com foxmail.com
        mail-ru mail.ru mail.ru bk.ru inbox.ru list.ru
        """

    static func provider(of domain: String) -> (name: String, suffix: String)? {
        let labels = domain.split(separator: ".")
        let isCountry =
            labels.count == 2 && (labels[1].count == 2 || labels[1] == "com")
            || labels.count == 3 && ["co", "com"].contains(labels[1])
        for line in table.split(separator: "\n") {
            let words = line.split(separator: " ").map(String.init)
            if words.dropFirst(2).contains(where: { $0 == domain || isCountry && $0 == "\(labels[0]).*" }) {
                return (words[0], words[1])
            }
        }
        return nil
    }
}
