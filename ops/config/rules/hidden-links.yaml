# Links in QR codes and PDFs. The input `qr-text` exists only if a QR code has a web link.
#
# A QR code moves the reader to a phone, where no filter protects them and the address is hard to see. Tickets, invoices
# and signatures have codes too, so the points come from what the reader is asked to scan it for.

# "Scan" alone may be about a scanned letter.
_qr.scan:
  in: qr-text
  words: [qr, qrcode, scan|scanning to|below|with|it|here|using, scan|scanning the|this code|barcode|image|symbol,
    scan|scanning the secure|attached|enclosed|personal|square, your camera, phone|phone's|smartphone|mobile camera,
    scannen sie, code scannen|einscannen|abscannen, scanne den|diesen, handykamera, scannez, flashez,
    scanner|scannant le|ce code, votre appareil photo, escanee, escanea, escanéelo, escanéalo,
    escanear|escaneando el|este código, cámara de su|tu, scansiona, inquadra, escaneie]

# If there is hardly any text, the request is in the picture. In a conversation, the code is in somebody's signature.
_qr.request:
  when: qr-links > 0 and (_qr.scan or words < 30) and not (_thread.reference and _text.quote)

_qr.account-words:
  in: qr-text
  words: [mfa, 2fa, multi-factor, multifactor, multi factor, two-factor, two factor, two-step, 2-step,
    authenticator, authentication, re-authenticate, reauthenticate, re-authentication, reauthentication,
    re-enroll, re-enrol, re-enrollment, re-verify, reverify, revalidate, re-validate, single sign-on, sso,
    credentials, password expires|expiry|expiration|reset|will|has|is,
    keep|retain|reset|renew|update|change|confirm your password|current, your mailbox, mailbox storage|quota,
    webmail, email|e-mail account|quota|access, quarantined|undelivered|held|pending messages|emails,
    verify|confirm|validate|secure|unlock|restore|reactivate your account|identity|access|sign-in|login|device,
    account|identity verification, unusual|suspicious activity|sign-in|login, voicemail, voice message|mail,
    authentifizierung, zwei-faktor, mehrfaktor, multi-faktor, zugangsdaten, anmeldedaten, ihr|dein postfach,
    passwort|kennwort läuft|erneuern|zurücksetzen|bestätigen|beibehalten, identität, legitimation, phototan,
    pushtan, securego, tan-verfahren, sicherheitsverfahren, sprachnachricht, e-mail-konto, reaktivieren,
    konto|zugang bestätigen|verifizieren|entsperren, verifizierung,
    authentification, multifacteur, identifiants, votre messagerie, boîte mail|aux, message vocal,
    passe expire|expirera|arrive, vérifier|confirmer|valider|réactiver|sécuriser votre compte|identité|accès,
    vérifiez|confirmez|validez|réactivez votre compte|identité|accès, sécuripass, clé digitale,
    autenticación, doble factor, dos factores|pasos, credenciales, su|tu buzón, mensaje de voz,
    contraseña caduca|caducará|expira|expirará|vence,
    verificar|confirmar|validar|reactivar|verifique|confirme|verifica su|tu cuenta|identidad|acceso,
    autenticazione, autenticação, verificatie]

# Alone, these words are in the footer of any shop's mail.
_qr.account-sentence:
  in: qr-text
  pattern:
    - '(scan|flashez|escane)[^.!?\n]*\b(sign[ -]?in|log[ -]?in|password|verify|einloggen|anzumelden|passwort|kennwort|verifizieren|vous (re)?connecter|mot de passe|iniciar? sesi|inicie sesi|contrase)'
    - '\b(sign[ -]?in|log[ -]?in|password|passwort|kennwort|mot de passe|contrase)[^.!?\n]*\b(scan|flashez|escane)'

_qr.staff-words:
  in: qr-text
  words: [payroll, payslip, payslips, pay slip|stub|statement|raise|increase|adjustment, salary, compensation,
    bonus statement|letter|payment|payout|plan, annual|year-end|performance bonus, direct deposit, w-2, p60,
    benefits enrollment|enrolment|package|statement, open enrollment, employee handbook|benefits, 401k, '401(k)',
    gehaltsabrechnung, lohnabrechnung, entgeltabrechnung, gehaltsanpassung, gehaltserhöhung, gehalt,
    sonderzahlung, lohnsteuerbescheinigung, mitarbeiterhandbuch, bulletin|fiche de paie|salaire, salaire,
    rémunération, prime annuelle|exceptionnelle, nómina, nóminas, salario, salarial, busta paga]

_qr.document-words:
  in: qr-text
  words: [review and|& sign, your signature, e-signature, esignature, electronic signature, signature required|request,
    docusign, adobe|acrobat sign, sharepoint, onedrive, shared a document|file|folder, shared with you,
    secure|secured|encrypted|protected|confidential|shared document|documents|file|message,
    view|access|open|review|sign|read the|your|this document|documents|file|contract|agreement|message|fax,
    new|incoming fax, remittance advice,
    zur unterschrift|unterzeichnung|signatur, unterzeichnen, unterschreiben, signieren,
    dokument öffnen|einsehen|anzeigen|freigegeben|geteilt|zu, vertrauliches|verschlüsseltes|geschütztes dokument,
    votre signature, signature électronique, document partagé|sécurisé|confidentiel,
    consulter|signer|ouvrir le|votre document|contrat, accéder au document,
    su firma, firma electrónica|digital, documento compartido|seguro|confidencial,
    ver|firmar|revisar|abrir el|su documento|contrato, acceder al documento]

_qr.parcel-words:
  in: qr-text
  words: [redelivery, re-delivery, redeliver, reschedule the|your delivery, reschedule delivery,
    customs fee|fees|duty|duties|charge|charges, could not be delivered, unable to deliver,
    delivery attempt|failed, incomplete address, address is|was incomplete, confirm|update your address|delivery,
    parcel|package|shipment is held|on, returned to sender,
    zollgebühr, zollgebühren, neuzustellung, erneute zustellung, nicht zugestellt, zustellversuch, nachporto,
    frais|droits de douane|réexpédition, nouvelle livraison, reprogrammer, pu être livré, adresse incomplète,
    aduana, aduanas, aduanera, aduaneras, nueva entrega, reprogramar, pudo ser entregado, pudimos entregar,
    dirección incompleta]

_qr.payment-words:
  in: qr-text
  words: [payment failed|declined, payment was|has declined|failed|unsuccessful, could not process,
    update|confirm|verify your payment|billing|card|bank|banking, unpaid toll|tolls|parking|fine,
    toll balance|violation|charge, penalty charge|notice, parking fine|violation, tax refund|rebate,
    claim|receive your refund,
    zahlung fehlgeschlagen, zahlungsdaten|zahlungsmethode|bankdaten|bankverbindung aktualisieren|bestätigen,
    aktualisieren|bestätigen sie ihre zahlungsdaten|zahlungsmethode|bankdaten|bankverbindung, steuererstattung,
    steuerrückerstattung, bußgeld, maut, paiement refusé|échoué, paiement a échoué, amende, péage,
    jour vos coordonnées|informations, votre remboursement, pago rechazado|fallido, multa, peaje,
    actualice|actualizar|confirme|confirmar sus|su datos|método, su reembolso|devolución]

_qr.money:
  in: qr-text
  words: [pay, payment, invoice, fee, balance, zahlung, bezahlen, rechnung, gebühr, payer, paiement, régler,
    facture, frais, pagar, pago, factura, tasa]

_qr.loss:
  in: qr-text
  words: [suspended, suspension, deactivated, deactivation, disabled, locked, lockout, blocked, terminated,
    termination, restricted, revoked, deleted, disconnected, disconnection, lose|losing access, loss of access,
    service interruption, legal action, final notice|warning, failure to,
    gesperrt, sperrung, deaktiviert, deaktivierung, eingeschränkt, gelöscht, inkasso, letzte mahnung,
    suspendu, suspendue, désactivé, désactivation, bloqué, bloquée, blocage, supprimé, coupure, poursuites,
    suspendida, suspendido, suspenderá, suspensión, bloqueada, bloqueado, bloqueo, bloqueará, desactivada,
    desactivado, último aviso]

# The terms on an ordinary invoice threaten too.
_qr.invoice-file:
  in: file-text
  words: [vat, tax, subtotal, iban, net, mwst, ust, umsatzsteuer, tva, iva]

# Codes that the reader shows to somebody, and codes that only advertise.
_qr.everyday:
  in: qr-text
  words: [boarding pass, at the entrance|door|gate|counter|locker|reception|venue|desk|till, admission, e-ticket,
    your ticket|tickets|badge, show|present this|the|your qr|code, wi-fi, wifi, business card, vcard,
    save my contact|details, bordkarte, am eingang|einlass|schalter|empfang, eintrittskarte, fahrkarte,
    vorzeigen, packstation, wlan, visitenkarte, ihr|ihre ticket|tickets, d'embarquement, à l'entrée|l'accueil,
    votre|vos billet|billets, présentez, point relais, carte de visite, tarjeta de embarque|visita,
    en la entrada|puerta|recepción|taquilla, su|sus|tu|tus entrada|entradas|billete, muestre|presente este|el código]

# Services where the author of a link cannot put a page of their own.
_qr.known-service:
  in: qr-code
  pattern:
    - '^https://([-a-z0-9]+\.)*(stripe\.com|paypal\.com|paypal\.me|mollie\.com|sumup\.com|gocardless\.com|adyen\.link|klarna\.com|twint\.ch|payconiq\.com|xero\.com|intuit\.com|agenciatributaria\.es|gob\.(es|mx|ar)|gouv\.fr|gov\.uk)/'
    - '^https://(apps\.apple\.com|play\.google\.com|aka\.ms|wa\.me|([a-z]+\.)?linkedin\.com/(in|company))/'

# Employers and payroll bureaus send staff to the login pages of these services.
_qr.payroll-service:
  in: qr-code
  pattern:
    - '^https://([-a-z0-9]+\.)*(adp|myworkday|paychex|paylocity|gusto|bamboohr|dayforcehcm|ultipro|rippling|sage|sdworx|personio|payfit|factorialhr|wolterskluwer)\.com/'
    - '^https://([-a-z0-9]+\.)*((datev|personio|lexware)\.de|(silae|digiposte|edocperso)\.fr|(ilucca|paycomonline)\.net|sage\.hr|factorialhr\.es)/'

# The portal has its own password, which the reader gets outside mail. A thief wants one that the reader uses elsewhere.
_qr.own-password:
  in: qr-text
  pattern:
    - '(password|pin|activation code|login details)\b[^.!?\n]* (by post|(our|separate) letter|in person)'
    - '(zugangsdaten|passwort|kennwort|ierungscode)[^.!?\n]* (per post|(per|unserem|separatem) brief)'
    - '(identifiants|mot de passe|code)\b[^.!?\n]* (par (courrier postal|la poste)|en main propre)'
    - '(clave|contrase)[^.!?\n]* (por carta|correo postal|en mano)'
  when: _qr.staff-words and not (_qr.loss or _login.mail-account or _from.free or _link.anybodys or _qr.has-recipient)

_qr.trusted:
  when: _qr.known-service and qr-links <= 2 or (_qr.of-brand or qr-links = 1 and (_qr.payroll-service or
    _qr.own-password)) and not (_link.suspect or _qr.user-content)

_qr.user-content:
  in: qr-code
  pattern: '^https?://[^/]*(forms|docs|sites|drive|sway|script|storage|sharepoint|onedrive|dropbox|1drv)|[?&/](url|q|redirect[a-z_]*)='

_qr.unknown:
  when: qr-links > 0 and _qr.foreign and not _qr.trusted

_qr.account:
  when: _qr.account-words or _qr.account-sentence

qr.foreign-link:
  summary: A QR code leads to a site other than the sender's
  weight: 0.3
  cause: qr-code
  when: _qr.unknown

qr.login-request:
  summary: The reader is asked to scan a QR code to another site, for a login or an account
  weight: 5.5
  cause: qr-code
  when: _qr.account and _qr.unknown and _qr.request and (not _qr.everyday and (_qr.only-way or _qr.account-words)
    or _qr.loss and _qr.account-words)

qr.business-request:
  summary: The reader is asked to scan a QR code to another site, for their pay, a document, a parcel or a payment
  weight: 6
  cause: qr-code
  when: (_qr.staff-words or _qr.document-words or _qr.parcel-words or _qr.payment-words or _qr.money and
    (_qr.loss and not _qr.invoice-file or _link.suspect and not link.shortener)) and _qr.unknown and
    _qr.request and _qr.only-way and not _qr.everyday

# Anybody can register a domain, sign its mail and put the page on it.
qr.threat:
  summary: The reader is told to scan a QR code or else to lose an account
  weight: 5.5
  cause: qr-code
  silenced-by: [own-client]
  when: _qr.loss and (_qr.account-words or _qr.staff-words or _qr.payment-words) and _qr.scan and _qr.only-way and
    not (_qr.foreign or _qr.trusted or _qr.everyday)

qr.personalised:
  summary: The link in a QR code to another site carries the recipient's address
  weight: 1.5
  cause: personalised
  when: _qr.unknown and _qr.has-recipient and not _qr.everyday

# The filter cannot read a code that is drawn with characters or table cells, or loaded from the web.

_qr.mentioned:
  in: text
  words: [scan the|this qr, scannen sie den|diesen qr-code, scannez le|ce qr, scannez le|ce code qr,
    escanee|escanea el|este código qr]

qr.unreadable-request:
  summary: The reader is told to scan a QR code that cannot be read, or else to lose an account
  weight: 3
  cause: qr-code
  silenced-by: [own-client]
  when: _qr.mentioned and qr-links = 0 and (_phish.threat or phish.mailbox) and not (_thread.reference or
    _link.to-author)

_pdf.request:
  in: file-text
  words: [view|access|open|review|download the|your|secure document|documents|file|message,
    view|access|open|review document|documents|file, secure|secured|encrypted|protected document|file|message,
    sign|log in to view|access|continue, verify|confirm your account|identity|password, password expires,
    dokument öffnen|anzeigen|ansehen, konto bestätigen|verifizieren, voir|consulter|ouvrir le document,
    vérifier votre compte|identité, ver|abrir documento, ver|abrir el documento, verificar|verifique su cuenta]

pdf.suspect-link:
  summary: A PDF asks the reader to open a document or to log in at an anonymous place
  weight: 4
  cause: phishing
  when: _pdf.request and pdf-links <= 3 and links = 0 and _pdf.foreign and _link.suspect and not link.shortener
