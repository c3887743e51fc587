# What today's fraud asks for, in English, German, French and Spanish, and in part in Italian and Dutch.
#
# Ordinary letters ask for the same things, so a request alone stays far below the tag threshold. It counts together
# with a pretext (pretext.yaml), or with what the node knows about the sender: those findings look for the cause `request`.

_bank.changed:
  in: text
  words: [new|updated|revised|changed|different|alternative|alternate|amended|subsidiary|corrected bank|banking|wire|remittance|ach|payee,
    new|updated|revised|amended|alternative|corrected account|payment|beneficiary|wiring details|instructions|information,
    new|updated|different iban, our|my new account, to the|a|this new|different account, our other|secondary|subsidiary account,
    bank|banking|remittance|wiring|wire details|information|account|instructions has|have changed|been,
    bank|banking|account|payment details|information|instructions has|have recently changed,
    account|payment details|instructions have changed,
    change|changes|update of|in|to bank|banking, change|changes|update of|in|to our|my bank|banking|remittance|wire,
    changed|switched|changing|switching|moved|updated|migrated our|my bank|banks|banking, changed|switched|changing banks,
    change|update|switch my direct|payroll|bank|banking|salary, change|update our bank|banking|remittance,
    direct deposit change|update, change|update the bank|account,
    neue|neuen|neuer|geänderte|geänderten|aktualisierte|aktualisierten|andere bankverbindung|kontodaten|bankdaten|iban|kontoverbindung|hausbank,
    neues|neue|anderes konto|geschäftskonto|gehaltskonto|bankkonto,
    änderung der|unserer|meiner bankverbindung|kontodaten|bankdaten, bankwechsel, bank|hausbank gewechselt,
    bankverbindung|kontodaten|bankdaten|iban hat|haben sich, bankverbindung|kontodaten|bankdaten|iban geändert|ändern,
    nouveau|nouvel|autre rib|iban, nouveau|autre compte bancaire, notre|mon nouveau compte, nouvelles coordonnées bancaires,
    changement|modification de|du rib|banque|domiciliation|compte, changement d'iban,
    changement|modification de|des coordonnées, changement|modification de nos|mes coordonnées, changé de banque,
    coordonnées bancaires ont changé|été,
    nueva|otra cuenta bancaria|corriente, nuestra|mi|la nueva cuenta, nuevos datos bancarios, nuevo iban|banco, nueva clabe,
    nuevo número de cuenta, cambio|cambiado|cambiamos|cambié|actualización de cuenta|banco|entidad,
    cambio|actualización de datos bancarios, datos bancarios han cambiado|sido, cambiar|actualizar mi|la cuenta bancaria,
    nuovo iban|conto, nuove coordinate, cambio|variazione iban|banca|coordinate, cambiato banca,
    nieuw|nieuwe|gewijzigd|gewijzigde rekeningnummer|bankrekening|bankgegevens|iban, rekeningnummer|bankgegevens is|zijn gewijzigd,
    old|previous|former|prior bank|account|iban|details, new|different|another|other|alternate|second account|routing|sort, my deposit, account on file,
    different|another bank, switched|changed|moved accounts, replace the|our|my account|details|iban,
    alte|alten|altes|bisherige|bisheriges|bisherigen|frühere|früheren|früheres konto|bank|bankverbindung|iban|kontodaten|gehaltskonto,
    neuen|anderen|andere|neue|neuer konto|bank|kontonummer, kontowechsel|kontoänderung|ausweichkonto|ersatzkonto|zweitkonto, konto|bankverbindung ändern|umstellen|gewechselt,
    ancien|ancienne|l'ancien|l'ancienne|précédent compte|rib|iban|banque, nouveau|nouvelle|autre compte|banque|domiciliation, domiciliation bancaire,
    modifier|changer|remplacer mon|notre|le|de rib|compte|iban, compte de secours|substitution,
    cuenta|entidad anterior|antigua|alternativa|nueva, antigua|nueva|otra cuenta|entidad, otro|nuevo banco, cambiar|modificar|actualizar mi|la|el|mis|los cuenta|iban|datos]

# Many firms warn of this fraud in their signature, and an honest notice invites a check.
_bank.warns:
  in: text
  words: [never change|notify|advise|inform|tell|ask|email|e-mail|send|contact|request|announce, fraud warning|alert|notice|prevention,
    scam|scams|fraudsters|betrug|betrüger|betrugsversuchen|betrugsfällen|fraude|fraudes|estafa|estafas|truffe|truffa,
    if you get|receive a request|notice|call, call|ring|phone me|us if you want|wish|prefer|like, not change|notify|changed our|you, will not change, beware of, cybercrime, cyber crime,
    if you receive an|any|a email|e-mail|notification|message|request, remain|are unchanged,
    number|contact you already|have|know|hold, usual|known|existing number|contact|telephone|phone,
    bekannten|bekannte|gewohnten nummer|rufnummer|telefonnummer|ansprechpartner, niemals|nie per,
    numéro|interlocuteur|contact habituel, ne changent|changeront pas|jamais, teléfono|número|contacto habitual,
    nunca cambiamos|cambiaremos|comunicamos|comunicaremos, numero|referente abituale, bekende nummer|telefoonnummer,
    contre-appel, de siempre, contact|ansprechpartner|interlocuteur to|um|pour confirm|verify|vérifier, call|ring|phone us|your to|usual|before,
    zur sicherheit, rückruf|rückfrage unter|bei, unchanged|unverändert|inchangé|inchangées, no cambia|cambian, sin cambios]

# The old account still works, or the writer comes in person.
_bank.calm:
  in: text
  words: [stay|stays|remain|remains open|active|valid, still arrive|work|works|reach|accept|accepts, both accounts, as announced|discussed|agreed,
    no rush|hurry|problem, signed form|letter|payroll, in person, by post, which form, your tray|office,
    weiterhin, bleibt|bleiben gültig|bestehen|noch|bis, beide konten, wie angekündigt|besprochen, per post|brief, brief folgt, personalportal|persönlich|formular,
    reste|restera ouvert|actif|valable|valide, comme annoncé|convenu, rien ne presse, par courrier, en main propre, l'accueil|formulaire,
    seguirá|sigue|funcionará|permanecerá, como anunciamos|acordamos|hablamos, sin prisa, por carta, en persona, impreso|formulario,
    our letter, will close|be on|at|closed, wird zum|am|ende, sera clôturé|fermé, se cerrará|cancelará,
    resterà|rimane|rimarrà, blijft|blijven]

_bank.word:
  in: text
  words: [account|bank|banks|banking|iban|deposit|wire|routing, konto|bankverbindung|kontodaten|bankdaten|gehaltskonto|hausbank,
    compte|rib|banque|bancaire|bancaires, cuenta|banco|bancaria|bancarios|entidad, conto|banca|coordinate|rekening|rekeningnummer]

_text.iban:
  in: text
  pattern: '(?-i)[A-Z][A-Z]\d\d ?[A-Z0-9]{4} ?\d{4} ?\d'

_bank.instead:
  in: text
  words: [instead, only use|to, stattdessen|ausschließlich, à la place, exclusivement, en su lugar, exclusivamente|únicamente]

_bank.from-now:
  in: text
  words: [from now, ab sofort, désormais|dorénavant, partir de ahora|hoy]

_bank.dead:
  in: text
  words: [audit|audited|frozen|compromised|closed|irregularities|restricted|hacked, under review|investigation|maintenance, on hold,
    no longer receive|accept|active|valid|use|in, can't|cannot receive|accept, be returned|rejected|lost, bounce|bounced,
    betriebsprüfung|kontoprüfung|revision|wirtschaftsprüfung|gesperrt|eingefroren|aufgelöst|geschlossen|gehackt, nicht mehr, keine zahlungen|eingänge|zahlungseingänge,
    bloqué|gelé|clôturé|suspendu|fermé|indisponible|piraté, ne plus, n'est plus, ne peut|reçoit plus,
    auditoría|bloqueada|congelada|inhabilitada|inoperativa|suspendida|cerrada|cancelada|intervenida, ya no, no admite|puede ingresos|recibir|transferencias]

_pay.subject:
  in: text
  words: [payment|payments|pay|paid|invoice|invoices|remit|wire|transfer|funds|salary|payroll|paycheck|deposit|wages,
    zahlung|zahlungen|rechnung|rechnungen|überweisung|überweisungen|überweisen|gehalt|lohn|gehaltszahlung,
    paiement|paiements|règlement|règlements|virement|virements|facture|factures|salaire|paie,
    pago|pagos|factura|facturas|transferencia|transferencias|nómina|sueldo|salario,
    pagamento|pagamenti|bonifico|fattura|fatture|stipendio, betaling|betalingen|factuur|facturen|salaris,
    paying|remittance|statement|payday, gehalts|bezüge|betrag|überweise|begleichen|zahlen, régler|échéance|verser|virer|versement,
    abonen|abonar|abono|pagar|pague|ingresar|ingresen|vencimiento|vencimientos]

request.bank-change:
  summary: The text asks to pay into another bank account
  weight: 2.5
  cause: request
  silenced-by: [own-client, mailing-list, bounce]
  when: (_bank.changed or _text.iban and (_bank.instead or _bank.from-now or _bank.dead and _bank.word and words < 120)) and _pay.subject and
    (_bank.word or _text.iban) and words < 300 and not (_bank.warns or _bank.calm or _has.list or _link.to-author)

_gift.cards:
  in: text
  words: [gift|itunes|steam|prepaid card|cards|voucher|vouchers, giftcard|giftcards, e-gift|egift, google play card|cards,
    apple|amazon cards|vouchers, geschenkkarte|geschenkkarten|gutscheinkarten|guthabenkarten|gutscheine|geschenkgutscheine,
    apple-gutscheine|amazon-gutscheine|paysafecard|paysafecards, carte|cartes cadeau|cadeaux|prépayées,
    cartes-cadeaux|transcash|neosurf, coupons pcs, tarjeta|tarjetas regalo|prepago, tarjeta|tarjetas de regalo,
    carte|buoni regalo, cadeaukaarten|cadeaubonnen,
    apple|amazon|steam|google|itunes|razer|visa card|cards|voucher|vouchers|karten|gutscheine|codes, apple-karten|steam-karten|amazon-karten|google-play-karten|wertkarten|prepaid-karten,
    carte|cartes|bons|coupons|recharges apple|amazon|steam|google|itunes|d'achat, tarjetas|vales|cheques apple|amazon|steam|google|itunes|regalo,
    tarjetas|vales de apple|amazon|steam|google|itunes]

_gift.errand:
  in: text
  words: [can|could|would you buy|get|purchase|pick|grab|run, need you to, please buy|purchase|get|pick, reimburse|reimbursed,
    pay you back, scratch, send|email|text me, kaufen|besorgen|kauf|besorg|freirubbeln|erstatte|erstattet,
    acheter|achète|achetez|grattez|gratte|rembourse|rembourserai|remboursé, comprar|compres|compre|rasca|raspa|reembolso|reembolsaré,
    comprare|acquistare, kopen|halen,
    buy|purchase|grab, pick up, holen|hol|kaufe|besorge|brauche, prendre|prends|procurer|besoin, compra|consigue|conseguir|necesito]

_gift.codes:
  in: text
  words: [code|codes|pin|pins|scratch, photo|photos|picture|pictures of, card numbers, rückseite|rückseiten|freirubbeln,
    código|códigos|reverso, codici,
    numbers, the back, nummern|foto|fotos|abfotografieren|fotografieren, photo|photos|numéros|dos, números]

request.gift-cards:
  summary: The writer asks the reader to buy gift cards
  weight: 2.5
  cause: request
  silenced-by: [own-client, mailing-list, bounce]
  when: _gift.cards and _gift.errand and words < 300 and links <= 1 and not _has.list

_ask.available:
  in: text
  words: [are you available|around|free|there, are you at|in your|the desk|office, you at your desk,
    you have|got a moment|minute|second|sec, you have a few|free minutes|moment, quick|small|urgent favor|favour|task|errand,
    need a favor|favour, do me a favor|favour, handle|run|complete a|an task|errand, need your help|assistance with|on,
    need you to handle|take|do|help|run, something for me,
    sind|bist sie|du gerade|kurz|verfügbar|erreichbar, sind|bist sie|du am|im platz|büro|schreibtisch,
    haben|hast sie|du kurz|gerade, einen|kleinen gefallen, etwas für mich, brauche|benötige ihre|deine hilfe|unterstützung,
    êtes-vous|es-tu disponible|dispo|au|à|là, vous|tu êtes|es disponible|dispo, avez-vous|as-tu un|une moment|instant|minute,
    rendre|demander un service, besoin de votre|ton aide, une tâche,
    estás|está disponible|ahí|libre, estás|está en la|tu|su oficina|mesa|escritorio|puesto, tienes|tiene un momento|minuto,
    un favor, necesito que me|hagas|haga|te|gestiones|realices, necesito tu|su ayuda,
    sei disponibile|in, un favore, ben je beschikbaar|op|er, iets voor me|mij,
    are you in|at|reachable|online|busy, you free|available|around, got a minute|moment|sec|second, have a minute|moment, need something, when you see|get this,
    kurz zeit, einen moment|augenblick, sind|bist sie|du da|heute|schon|noch, etwas erledigen|erledigt, kurze aufgabe|bitte, anliegen,
    disponible|dispo, un|une instant|moment|minute, deux|cinq minutes, petit service, vous confier, te confier, tu es là|au,
    tienes|tiene unos|cinco|dos minutos, estás ahí|en|por|libre, una gestión|tarea, un encargo|recado]

# A visitor who asks through a contact form whether the firm is available wants to book it.
request.availability:
  summary: A short note asks for a favour or whether the reader is there
  weight: 1.5
  cause: request
  silenced-by: [own-client, mailing-list, bounce]
  when: _ask.available and words < 110 and links + files = 0 and not (_has.list or _thread.reference or
    _subject.form and _from.form and not (_from.free or _pretext.no-call or _pretext.secret))

_ask.transfer:
  in: text
  words: [process|make|initiate|arrange|execute|send|release|handle a|an|the wire|transfer|urgent|same-day|international|confidential,
    process|make|initiate|arrange a payment, need|needs a wire|payment|transfer, need you to pay|wire|transfer|process, wire transfer of|today,
    überweisung ausführen|veranlassen|tätigen|vornehmen|durchführen, dringende|eilige überweisung|zahlung,
    eilüberweisung|auslandsüberweisung|echtzeitüberweisung, zahlung veranlassen|anweisen|ausführen,
    effectuer|faire|lancer|exécuter|préparer un virement, procéder à un virement, virement urgent|international,
    hacer|realizar|hagas|realices|realice|tramitar|gestionar una transferencia, transferencia urgente|internacional,
    bonifico urgente, spoedbetaling]

_ask.money:
  in: text
  words: [wire|transfer|payment|deposit|funds, überweisung|überweisen|anweisen|zahlung|anzahlung|kontostand, virement|versement|virer|paiement|acompte,
    transferencia|transferir|pago|anticipo, wired|transferred|payments, angewiesen|überwiesen, viré|virés, transferirse|abonarse]

# A manager in a meeting asks about payments too, but writes from the firm's address and names no sum or account.
_ask.money-unchecked:
  when: _ask.money and (_pretext.secret or _pretext.no-call and (_call.amount or _text.iban or _bank.changed or _from.free or
    _reply-to.other-domain))

request.payment:
  summary: The writer asks the reader to make a transfer
  weight: 2
  cause: request
  silenced-by: [own-client, mailing-list, bounce]
  when: (_ask.transfer and words < 250 or _ask.money-unchecked and words < 120) and links + files = 0
    and not (_has.list or _thread.reference or _bank.warns)

# A false charge, with a number to call.

_call.not-you:
  in: [text, file-text]
  words: [not|didn't|never|don't authorize|authorise|authorized|authorised|make|place|recognize|recognise|order|approve|request|expect|initiate,
    unauthorized|unauthorised|unrecognized|unrecognised|unfamiliar, wasn't|not|isn't you|yours|your, made|placed by you, in error, a mistake,
    nicht autorisiert|veranlasst|getätigt|bestellt|genehmigt|beauftragt|gewünscht|erkennen|kennen, nicht von ihnen, nicht sie|ihre, sie erkennen|kennen|waren, unbekannt|irrtum|unberechtigt,
    pas autorisé|effectué|reconnu|commandé|demandé|passé|vous, pas à l'origine, ne reconnaissez, une erreur, frauduleux|frauduleuse,
    no reconoce|reconoces|autorizó|autorizaste|realizó|realizaste|fue|fuiste|pidió|solicitó, no ha|has autorizado|realizado|sido|hecho|pedido|solicitado,
    no lo|la reconoce|reconoces|ha|has|autorizó|hizo, un error]

_call.undo:
  in: [text, file-text]
  words: [cancel|cancellation|cancellations|cancelled|dispute|disputes|stop|reverse|reversal|void|refund|refunds, opt out,
    stornieren|stornierung|storno|widerruf|widerrufen|widersprechen|widerspruch|rückerstattung|erstattung|rückbuchung|kündigen|kündigung|stoppen|stoppt|abbrechen,
    annuler|annulez|annulation|contester|contestation|remboursement|remboursé|résilier|résiliation|opposition|opposer|bloquer|rétractation,
    cancelar|cancele|cancelarlo|cancelarla|anular|anule|anúlelo|anúlela|anularlo|anularla|anulación|reembolso|cancelación|devolución|devolveremos|detener|baja,
    annullare|rimborso, annuleren|terugbetaling]

_call.number:
  in: [text, file-text]
  pattern: ['\d\d\d\)?[-. ]{1,3}\d\d\d[-. ]{1,3}\d\d\d', '(\+|[ (]0)\d[-. ()/\d]{9}', ' [689]\d\d \d\d \d\d \d\d',
    '\(\d\d\) ?\d{4}[- ]\d{4}', '\b(at|on|call|al|el|au|le|unter):? \d{9,11}\b']

_call.amount:
  in: [text, file-text]
  pattern: ['(\$|\xC2\xA3|\xE2\x82\xAC|usd|eur|gbp|chf) ?\d[,.]?\d', '\d\d ?(\$|\xE2\x82\xAC|usd|eur|gbp|chf|mxn|dollars|pesos)', '\d,- ?(\xE2\x82\xAC|eur)']

# Practices and hotels charge for a late cancellation, and a real biller knows the reader's card or contract.
_call.genuine:
  in: [text, file-text]
  words: [appointment|reservation|booking|booked|check-in|no-show|quote|quotation|overdue, ending in|with, customer|policy|contract number, due in|by|on, payment terms,
    termin|reservierung|buchung|anreise|angebot|mahnung|kundennummer|vertragsnummer|endziffern|zahlbar|iban, endet auf,
    rendez-vous|réservation|séjour|devis|impayé|échéance, terminant|finissant par, numéro de client|contrat,
    cita|reserva|presupuesto|vencimiento|terminación, terminada|acabada en, número de cliente|póliza|contrato,
    appuntamento|prenotazione, afspraak|reservering]
  pattern: ['ending \d\d\d\d', '[*x][*x][*x] ?\d\d\d\d']

_call.office-hours:
  in: [text, file-text]
  words: [to|through friday|saturday, bis freitag|samstag, au vendredi|samedi, a viernes|sábado]

# A tradesperson names the day of a visit, or offers another one.
_call.visit:
  in: text
  words: [reschedule|rearrange|rebook, another day, verschieben|umbuchen|monteur, reporter|décaler|rdv, aplazar|reprogramar, otro día]
  pattern: '(monday|tuesday|wednesday|thursday|friday|saturday|montag|dienstag|mittwoch|donnerstag|freitag|samstag|lundi|mardi|mercredi|jeudi|vendredi|samedi|lunes|martes|rcoles|jueves|viernes|bado),? (at |um |ab |\xC3\xA0 |a las )?\d'
  when: not (_call.not-you or _call.brand or _call.office-hours)

# A firm announces a renewal in its own name, and leaves the reader time.
_call.announced:
  in: text
  words: [renew|renews on|next, verlängert sich am|zum, sera renouvelé|reconduit le, se renueva|renovará el]
  when: _from.name-is-domain and not (_from.free or _brand.in-name or _call.not-you or _call.hours or _call.only)

request.call:
  summary: A notice of a charge has no link, and gives a number to call to undo it
  weight: 2.5
  cause: request
  silenced-by: [own-client, mailing-list, bounce]
  when: (_call.not-you or _call.undo) and _call.number and _call.amount and links = 0 and (files = 0 and words < 400 or words < 40)
    and not (_thread.reference or _has.list or _brand.is-author or _call.genuine or _call.complaint or _call.visit or _call.announced)

# A customer who wants money back names an amount and a telephone number too.
_call.complaint:
  in: text
  words: [i ordered|bought|paid|received|would|want|returned, my order|money|account|subscription, ich habe|möchte|bitte, meine|mein bestellung|geld|abo,
    j'ai, je souhaite|voudrais, ma commande, compré|quisiera|quiero, mi pedido|dinero]

# A login page on a host that filters trust.

_login.asked:
  in: text
  words: [sign|log in|on with|using|to, sign-in|login|log-in with|using|page|required, re-authenticate|reauthenticate|authenticate|revalidate|re-validate,
    verify|confirm|validate your account|identity|mailbox|email|credentials|login|password, your credentials|password,
    melden sie sich mit|an|erneut, melde dich mit|an, anmeldung mit, zugangsdaten|anmeldedaten|kennwort|passwort,
    identität|konto bestätigen|verifizieren, bestätigen|verifizieren sie ihr|ihre konto|identität|postfach,
    connectez-vous|identifiez-vous|authentifiez-vous|reconnectez-vous, vous connecter|authentifier|identifier, vos identifiants, mot de passe,
    inicie|inicia|iniciar|iniciando sesión, credenciales|contraseña, verifique|verifica|valide|confirme su|tu cuenta|identidad,
    credenziali, inloggen|wachtwoord|inloggegevens,
    sign|log|signing|logging in, login|sign-in|logon|password|username|credentials|authenticate|authentication|verify|verification|mfa|sso,
    melden sie sich, anmelden|einloggen|anzumelden|neuanmeldung|office-anmeldung|microsoft-anmeldung|benutzername|verifizieren|authentifizieren|legitimieren|ausweisen,
    identifiants|identifiant|reconnectant|reconnecter|connectant|connexion|authentification|identifier,
    identifíquese|identifícate|identificarse|identificándose|valídese|valídense|autentíquese|autenticarse|verificación|usuario|clave]

_login.mail-account:
  in: text
  words: [email|e-mail|mail|mailbox|work|corporate|company|office|microsoft|365|outlook|network|current|usual|webmail password|credentials|login,
    email|e-mail|address|username and password, email|e-mail|work|corporate|company|office|microsoft|365|outlook account to,
    your work|corporate|company|business email|e-mail|account, your mailbox, password expires|expiry|expiration|will,
    postfach|e-mail-konto|e-mail-passwort|e-mail-zugangsdaten|firmenkonto|geschäftskonto|microsoft-konto|microsoft-365-konto,
    e-mail-adresse|benutzername|benutzernamen und passwort|kennwort|ihrem, geschäftlichen|dienstlichen e-mail-adresse|zugangsdaten|konto,
    identifiants|compte|adresse|messagerie professionnels|professionnel|professionnelle|microsoft|office,
    identifiants|passe de messagerie, votre messagerie|boîte, et votre mot de passe,
    credenciales|cuenta|correo corporativas|corporativa|corporativo|laboral, credenciales|contraseña|cuenta de|del correo|microsoft|office,
    correo|usuario y contraseña, su|tu buzón,
    work|business|corporate|company|office|school email|e-mail|login|address|password|sign-in, username and current, current password, microsoft|office|outlook|365,
    office-anmeldung|microsoft-anmeldung|firmen-login|firmenzugang|firmenadresse|mailkonto|mailadresse, bisheriges|aktuelles kennwort|passwort,
    messagerie|webmail, usuario|acceso corporativo|habitual, correo|dirección y clave|contraseña, correo de|del empresa|trabajo]

# Anybody can publish a page or a form here, but no company has its login here.
_link.open-page:
  in: link-host
  domains: [sites.google.com, forms.gle, script.google.com, lookerstudio.google.com, forms.office.com, forms.microsoft.com,
    forms.cloud.microsoft, sway.office.com, sway.cloud.microsoft, customervoice.microsoft.com, azurestaticapps.net, azureedge.net,
    azurefd.net, powerappsportals.com, github.io, gitlab.io, amazonaws.com, amplifyapp.com, cloudfront.net, herokuapp.com, replit.app,
    notion.site, canva.site, framer.app, framer.website, carrd.co, gitbook.io, square.site, godaddysites.com, wordpress.com,
    blogspot.com, mystrikingly.com, jimdosite.com, typeform.com, jotform.com, tally.so, formstack.com, wufoo.com, zohopublic.com,
    surveymonkey.com, hsforms.com, airtable.com, express.adobe.com, indd.adobe.com, gamma.app, linktr.ee, fly.dev, lovable.app]

_link.open-form:
  in: url
  words: [docs.google.com/forms, docs.google.com/drawings, docs.google.com/presentation]

# Documents are shared here, and the service itself may ask for a login.
_link.shared-file:
  in: link-host
  domains: [sharepoint.com, 1drv.ms, onedrive.live.com, drive.google.com, docs.google.com, dropbox.com, box.com, acrobat.adobe.com,
    notion.so, canva.com, evernote.com, docsend.com, wetransfer.com, we.tl, figma.com, miro.com, padlet.com]

_link.anybodys:
  when: _link.open-page or _link.open-form or link.free-hosting or link.ipfs

# A developer shows a customer the work in progress.
_login.preview:
  in: text
  words: [demo|preview|staging|prototype|mockup, test site|version|account, vorschau|testversion|testzugang|entwurf, démo|démonstration|maquette,
    version de test, demostración|prototipo|maqueta, versión de prueba]

_login.trouble:
  in: text
  words: [expire|expires|expired|expiring|suspended|suspension|deactivated|disabled|deleted|removed|removing|locked|quarantined|quota|violation, lose access,
    new|unknown|unrecognized device, was|wasn't not you, keep your folders|mail|mailbox|password,
    messages|emails held|pending, mailbox full|is,
    läuft|abgelaufen|verfällt|gesperrt|sperrung|deaktiviert|gelöscht|zurückgehalten|speicherplatz|verstoß|verstoßes,
    expirera|suspendu|suspension|désactivé|désactivation|supprimé|supprimés|bloqué|bloqués|pleine|saturée,
    caduca|caducará|expira|expirará|suspendida|suspensión|desactivada|bloqueada|bloqueo|retenidos|lleno|eliminados]

# Who shares a file seldom explains the login. A lure must prepare its reader for it.
_login.explained:
  in: text
  words: [use|enter|with|for your email|e-mail to, use|enter|with|for your work|office|business email|e-mail to, sign|log in to view|see|open|read|listen|access|release,
    after|once you verify|authenticate|confirm, authentication|verification|login|sign-in is required|needed to, verify to view|open|access,
    mit ihrer e-mail|e-mail-adresse anmelden, zum öffnen|ansehen|abrufen bitte|anmelden|melden,
    connectez-vous|identifiez-vous pour consulter|ouvrir|lire|voir, inicie|inicia sesión para ver|abrir|leer]

request.login:
  summary: The reader is asked to log in at a page that anybody can publish
  weight: 2.5
  cause: request
  silenced-by: [own-client, mailing-list, bounce]
  when: (_link.anybodys and (_login.asked or _login.trouble and words < 80) or _link.shared-file and _login.asked and _login.mail-account and
    _login.lure or (_link.anybodys or _link.shared-file) and _login.explained and words < 120) and link-hosts <= 3 and words < 350 and not (_thread.reference or _brand.is-author or _has.list or _login.preview)

_login.lure:
  in: text
  words: [invoice|remittance|payment|payroll|payslip|salary|bonus|voicemail|fax|encrypted|secure|protected|confidential|bid|tender|rfq|rfp|unlock, purchase order, shared a|with,
    rechnung|zahlungsavis|bestellung|gehalt|gehaltsabrechnung|sprachnachricht|verschlüsselt|geschützt|vertraulich|ausschreibung|urlaubsplan,
    facture|virement|commande|paie|salaire|prime|congés|vocal|chiffré|sécurisé|protégé|confidentiel,
    factura|transferencia|pedido|nómina|vacaciones|cifrado|protegido|confidencial|licitación, orden de compra]

# A QR code as the only way to a login or an overdue payment. Anybody can register the sender's domain for it.

_scan.login:
  in: qr-text
  words: [sign|log|signing in, login|sign-in|password|credentials|authenticate|authenticator|mfa|2fa|re-register|mailbox|voicemail, verify|confirm your,
    anmelden|einloggen|anzumelden|zugangsdaten|kennwort|passwort|entsperren|reaktivieren|verifizieren|legitimieren|postfach|sprachnachricht, melden sie sich,
    identifiez-vous|connectez-vous|authentifiez-vous|identifiants|messagerie|réactiver|déverrouiller, vous connecter|identifier|authentifier, mot de passe,
    identifíquese|identificarse|identifícate|contraseña|credenciales|buzón|reactivar|desbloquear|autenticarse, inicie|iniciar|inicia sesión]

_scan.document:
  in: file-text
  pattern: '[a-z]{4}'

_scan.mention:
  in: qr-text
  words: [the|this|den|dem|diesen|diesem|le|ce|du code, el|este|del código]

# Invoices and credit notes have these words too. They do not count there, if the code leads to the sender's site and no text refers to "the code".
_scan.trouble:
  in: qr-text
  words: [failed|declined|unpaid|penalty|fine|toll|customs|held|suspended|paused|disconnection|refund|redelivery, your card details,
    fehlgeschlagen|abgelehnt|pausiert|gesperrt|sperrung|bußgeld|verwarnungsgeld|zoll|zollgebühr|nachporto|erstattung|rücklastschrift|kreditkarte,
    échoué|refusé|rejeté|impayé|impayée|amende|majoration|péage|douane|suspendu|coupure|remboursement,
    devuelto|rechazado|fallido|impagado|multa|sanción|recargo|peaje|aduana|retenido|corte|suspensión|reembolso]
  when: _qr.scan or _scan.mention or _qr.foreign or not (authenticated and _scan.document)

# A service welcomes a new user or offers its app, with a code that leads to its own site.
_scan.welcome:
  in: qr-text
  words: [welcome, set up, account is ready, willkommen|einrichten, bienvenue|configurer, bienvenido|bienvenida|configurar,
    our|unsere|unserer|notre|nuestra app|application|appli|aplicación]
  when: authenticated and not (_qr.foreign or _qr.loss)

qr.only-way:
  summary: A short message has no link but a QR code, for a login or a failed payment
  weight: 6
  cause: qr-code
  silenced-by: [own-client, mailing-list, bounce]
  when: (_scan.login and not _scan.welcome or _scan.trouble or _link.anybodys) and links = 0 and words < 150 and qr-links > 0
    and not (_qr.trusted or _qr.everyday or _thread.reference or _has.list)
