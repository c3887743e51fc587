# Goods and services that are sold by spam. News mention them too, so most rules need several phrases.

_pills.names:
  in: text
  words: [viagra, cialis, levitra, xanax, valium, ambien, phentermine, tramadol, vicodin, soma, meridia,
    propecia, hydrocodone, kamagra, sildenafil|tadalafil]

_pills.sales:
  in: text
  words: [canadian|online|internet|discount pharmacy|drugstore, canadianpharmacy, no|without prescription,
    no prior prescription, per pill|dose, soft tabs, meds, pills, generic drugs|medications,
    discreet|discrete shipping|packaging|delivery, erectile, erection|erections,
    cheap|quality medications|drugs, 100mg|20mg|50mg, full|total confidentiality, drugstore|e-shop,
    fake|counterfeit medications|drugs, anti-depressants, men's health]

offer.pills:
  summary: The text sells prescription drugs
  weight: 3.5
  cause: offer
  when: count(_pills.names) + count(_pills.sales) >= 3 and words < 1000 and not (_thread.reference or
    _sender.named)

offer.pills-short:
  summary: A short text names drugs and has a link
  weight: 2
  cause: offer
  when: (_pills.names or _pills.sales) and words < 150 and _link.only-foreign

offer.pills-subject:
  summary: The subject names goods that spam sells
  weight: 2
  cause: offer-subject
  header: Subject
  words: [viagra, cialis, levitra, xanax, valium, phentermine, meds, penis, erection|erections, rolex,
    replica watch|watches, oem software, online pharmacy|casino, enlargement]
  when: not _thread.reference

_pills.spelled:
  in: opening
  pattern:
    - '(v|\\/)[ ._*-]?[i1l!|j]{1,2}[ ._*-]?[a@4]{1,2}[ ._*-]?g{1,2}[ ._*-]?r{1,2}[ ._*-]?[a@4]+([^a-z\xC3]|$)'
    - '[^a-z]c[ ._*-]?[i1l!|][ ._*-]?[a@4][ ._*-]?[l1|i][ ._*-]?[i1l!|][ ._*-]?s[^a-z]'
    - ' v[a-z]?i[a-z]?a[a-z]?g[a-z]?r[a-z]?a '

offer.pills-disguised:
  summary: The name of a drug is misspelt to pass filters
  weight: 4
  cause: disguise
  when: _pills.spelled and not _pills.names

offer.disguised-words:
  summary: A sales word is spelt with digits or signs
  weight: 3
  cause: disguise
  in: text
  words: [p3nis|pen1s|pen!s, ph@rmacy|pharm@cy|ph4rmacy, m3ds|p1lls, r0lex|repl1ca|rep1ica, st0ck|st0cks|symb0l,
    m0rtgage|l0an, s0ftware|0nline|0rder|pr1ce, val1um|x@nax, dipl0ma, cas1no]

_potency.phrases:
  in: text
  words: [penis, your dick|cock|manhood|member|tool, enlarge your, enlargement, male enhancement, girth, ejaculation,
    sexual performance|life|health|stamina, satisfy your woman|partner|girl|lover, inches in length, libido,
    orgasm|orgasms, bigger|larger|small dick|cock|penis, impotence, in bed, size matters|does,
    your sex|love life, sperm, your girlfriend|gf, longer and thicker]

offer.potency:
  summary: The text sells potency or enlargement
  weight: 2.8
  cause: offer
  when: count(_potency.phrases) >= 2 and words < 500 and not (_thread.reference or _sender.named)

_diet.phrases:
  in: text
  words: [lose|losing weight, weight loss, hoodia, keto, burn|burning|belly fat, fat burner|burning,
    extra|unwanted pounds|kilos, appetite, without dieting, hgh, obesity, gummies]

offer.diet:
  summary: The text sells weight loss
  weight: 2
  cause: offer
  when: count(_diet.phrases) >= 3 and words < 700 and not _thread.reference

_replica.phrases:
  in: text
  words: [replica|replicas, rolex, breitling, cartier, patek, tag heuer, bvlgari, louis vuitton,
    timepiece|timepieces, watches, handbags, ray-ban|oakley]

offer.replica:
  summary: The text sells copies of luxury goods
  weight: 3
  cause: offer
  when: (count(_replica.phrases) >= 3 and words < 600 or count(_replica.phrases) = 2 and words < 100) and not
    (_thread.reference or _sender.named)

_software.titles:
  in: text
  words: [photoshop, adobe acrobat, creative suite, autocad, corel|coreldraw, macromedia,
    office enterprise|professional|2007|2003|xp, vista ultimate|business, xp pro|professional, illustrator]

_software.sales:
  in: text
  words: [oem, retail price, our price, you save, instant download, cheap|discount|downloadable software|soft]

offer.software:
  summary: The text sells expensive software at a discount
  weight: 3.5
  cause: offer
  when: _software.sales and count(_software.titles) >= 2 and not (_link.to-author or _thread.reference)

_stock.phrases:
  in: text
  words: ['symbol:|sym:|ticker:', current|target|last price, day|term target, strong buy,
    penny|hot stock|stocks|pick, pink sheets, otc|otcbb, .pk|.ob, on your radar,
    watch this|it one|stock|trade|like, to explode|skyrocket|soar, get in now|early|before,
    huge|big news|gains|volume, investor|stock|trade alert, this stock, pr|promotional campaign,
    first thing monday|tuesday|wednesday|thursday|friday, your broker, 'price: $0.', undervalued, 'wkn|isin',
    kursziel, through the roof, ground floor, ride this|the wave, get on|in this|it first|early,
    add this|it to your watch|radar, short|long term price, bullish, 'expected:|target:',
    news expected|released, double|triple your money|investment, small|micro cap, day traders,
    forward looking statements, 'aktie|börse:']

offer.stock:
  summary: The text promotes a penny stock
  weight: 3.5
  cause: offer
  when: count(_stock.phrases) >= 3 and links <= 2 and not (_link.to-author or _thread.reference or
    _sender.named)

_casino.phrases:
  in: text
  words: [casino|casinos, free spins, welcome|deposit|signup bonus, no deposit, jackpot, blackjack|roulette,
    freispiele, willkommensbonus, usa players]

offer.stock-campaign:
  summary: The text has many phrases that promote a penny stock
  weight: 4.5
  cause: offer
  when: offer.stock and count(_stock.phrases) >= 5

offer.pill-list:
  summary: A short text lists several prescription drugs
  weight: 4.5
  cause: offer
  when: count(_pills.names) >= 3 and words < 400 and _link.only-foreign and not _sender.named

offer.casino:
  summary: The text advertises gambling
  weight: 2.2
  cause: offer
  when: count(_casino.phrases) >= 2 and words < 400 and not (_thread.reference or _sender.named)

_credit.phrases:
  in: text
  words: [refinance|refinancing, mortgage rates|quote|quotes, bad|poor credit, pre-approved, debt consolidation,
    no obligation, lowest rates, lower your monthly, your loan|refinance request|application,
    your credit history|score, lenders, out of debt]

offer.credit:
  summary: The text sells mortgages or debt relief
  weight: 2
  cause: offer
  when: count(_credit.phrases) >= 3 and words < 600

offer.diploma:
  summary: The text sells academic degrees
  weight: 3
  cause: offer
  in: text
  words: [diploma|diplomas, non-accredited, no required tests, no tests|exams|classes, life experience,
    bachelors, no one is turned down, confidentiality assured, earning power]
  at-least: 3
  when: not (_thread.reference or _sender.named)

_adult.phrases:
  in: text
  words: [horny, sluts|slut, pussy, milf|milfs, hardcore, porn|porno,
    hot|sexy|naked|russian|ukrainian girls|singles|women|ladies, lonely|cheating wives|housewives,
    blowjob|blowjobs, adult|sex dating, my pics|pictures|photos, nice|pretty girl, chat with you]

offer.adult:
  summary: The text advertises pornography or dating
  weight: 2.2
  cause: offer
  when: count(_adult.phrases) >= 2 and words < 400 and not (_thread.reference or _sender.named)

offer.income:
  summary: The text promises easy income
  weight: 2
  cause: offer
  in: text
  words: [financial freedom|independence, make|earn money, extra|residual|passive income, home based business,
    be your own boss, mlm, work from|at home, get rich, business opportunity, guaranteed income|profit]
  at-least: 3

offer.address-lists:
  summary: The text sells address lists or bulk mail
  weight: 2
  cause: offer
  in: text
  words: [million email|e-mail addresses, bulk email|e-mail, targeted email|leads, attendees|attendee list,
    counts and pricing, decision makers, verified contacts|emails, target industry|geography]
  at-least: 2
  when: not _thread.reference

offer.web-services:
  summary: A stranger offers search ranking or web design
  weight: 1.8
  cause: offer
  in: text
  words: [seo, first|1st page of|on google, through|checked|visited your website, website design|redesign,
    send you a|the proposal|quote, guest post, app development]
  at-least: 2
  when: words < 400 and not _thread.reference

offer.supplier:
  summary: An unknown factory offers its products
  weight: 2
  cause: offer
  in: text
  words: [professional|leading manufacturer|supplier|factory, our factory, in|from china,
    competitive|best price|prices, free sample|samples, dear sir|manager|purchasing, our catalog|catalogue,
    we specialize|specialized in, whatsapp|wechat, moq|odm]
  at-least: 3
  when: words < 600 and not _thread.reference

offer.stock-ticker:
  summary: A message without links quotes a share at a few cents
  weight: 3
  cause: offer
  in: text
  words: ['price:|at:|close:|now:|currently:|current: $0|0', '.pk']
  when: count(_stock.phrases) >= 2 and links = 0 and not (_thread.reference or _sender.named)

offer.invoices:
  summary: The text sells Chinese tax invoices
  weight: 3
  cause: offer
  in: text
  words: [代开, 发票|發票, 点数|税点, 验证后付款]
  at-least: 2

offer.from-suspect-host:
  summary: A suspect host mentions goods that spam sells
  weight: 2.5
  cause: offer
  silenced-by: [own-client]
  when: _host.doubtful and not (_thread.reference or _link.to-author) and (_pills.names or _pills.sales or
    _potency.phrases or _diet.phrases or _replica.phrases or _stock.phrases or _casino.phrases or
    _credit.phrases or _adult.phrases or _software.sales)

text.denies-spam:
  summary: The text claims that it is not spam
  weight: 2
  cause: excuse
  in: text
  words: [this is not spam|unsolicited, cannot be considered spam, one time mailing, one-time mailing,
    105th us|congress, bill s.1618|1618, never sent unsolicited]
  when: not _thread.reference

text.removal-by-reply:
  summary: The reader must reply to get no more mail
  weight: 1.2
  cause: excuse
  in: text
  words: ['remove|"remove" in|as the subject', removed from future|further mailings, removed from our database,
    'reply with remove|"remove"']
  when: not _thread.reference
