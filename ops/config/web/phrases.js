// The texts of the recipients' page.
const languages = ['en', 'fr', 'de', 'es'];
const phrases = {
  title: ['Your messages in quarantine', 'Vos messages en quarantaine', 'Ihre Nachrichten in Quarantäne', 'Sus mensajes en cuarentena'],
  intro: [
    'The mail filter kept these messages back. Senders and subjects may be forged, so release only what you expect.',
    'Le filtre a retenu ces messages. Les expéditeurs et les objets peuvent être falsifiés : ne libérez que ce que vous attendez.',
    'Der Mailfilter hat diese Nachrichten zurückgehalten. Absender und Betreff können gefälscht sein. Geben Sie nur frei, was Sie erwarten.',
    'El filtro ha retenido estos mensajes. Los remitentes y los asuntos pueden ser falsos: libere solo lo que espera.',
  ],
  held: [
    'The message is released, but it also needs the approval of your administrator.',
    'Le message est libéré, mais votre administrateur doit aussi l’approuver.',
    'Die Nachricht ist freigegeben, aber Ihr Administrator muss noch zustimmen.',
    'El mensaje está liberado, pero su administrador también debe aprobarlo.',
  ],
  released: ['The message is on its way to you.', 'Le message est en route.', 'Die Nachricht ist auf dem Weg zu Ihnen.', 'El mensaje está en camino.'],
  notReleased: [
    'The message could not be released.',
    'Le message n’a pas pu être libéré.',
    'Die Nachricht konnte nicht freigegeben werden.',
    'No se pudo liberar el mensaje.',
  ],
  saved: [
    'Your list is saved. It applies to new mail.',
    'Votre liste est enregistrée. Elle s’applique aux nouveaux messages.',
    'Ihre Liste ist gespeichert. Sie gilt für neue Nachrichten.',
    'Su lista está guardada. Se aplica a los mensajes nuevos.',
  ],
  incomplete: [
    'Some messages cannot be listed now; try again later.',
    'Certains messages ne peuvent pas être affichés ; réessayez plus tard.',
    'Einige Nachrichten lassen sich gerade nicht anzeigen. Versuchen Sie es später.',
    'Algunos mensajes no se pueden mostrar ahora; inténtelo más tarde.',
  ],
  empty: ['Your quarantine is empty.', 'Votre quarantaine est vide.', 'Ihre Quarantäne ist leer.', 'Su cuarentena está vacía.'],
  emptyDigest: [
    'Nothing of this digest is in quarantine. A link works for 14 days.',
    'Aucun message de ce résumé n’est en quarantaine. Un lien est valable 14 jours.',
    'Nichts aus dieser Übersicht ist in Quarantäne. Ein Link gilt 14 Tage.',
    'Nada de este resumen está en cuarentena. Un enlace vale 14 días.',
  ],
  onlyText: [
    'Only the text is shown. Pictures are not loaded, and links do not work.',
    'Seul le texte est affiché, sans images ni liens.',
    'Sie sehen nur den Text, ohne Bilder und Links.',
    'Solo se muestra el texto, sin imágenes ni enlaces.',
  ],
  attachment: ['Attachment:', 'Pièce jointe :', 'Anhang:', 'Adjunto:'],
  noSubject: ['(no subject)', '(sans objet)', '(kein Betreff)', '(sin asunto)'],
  from: ['From', 'De', 'Von', 'De'],
  received: ['Received', 'Reçu', 'Empfangen', 'Recibido'],
  reason: ['Reason', 'Motif', 'Grund', 'Motivo'],
  kept: ['Kept until', 'Conservé jusqu’au', 'Aufbewahrt bis', 'Se conserva hasta'],
  release: ['Release', 'Libérer', 'Freigeben', 'Liberar'],
  preview: ['Preview', 'Aperçu', 'Vorschau', 'Vista previa'],
  allow: ['Allow sender', 'Autoriser l’expéditeur', 'Absender erlauben', 'Permitir remitente'],
  block: ['Block sender', 'Bloquer l’expéditeur', 'Absender sperren', 'Bloquear remitente'],
  allowed: ['Allowed:', 'Autorisé :', 'Erlaubt:', 'Permitido:'],
  blocked: ['Blocked:', 'Bloqué :', 'Gesperrt:', 'Bloqueado:'],
  remove: ['Remove', 'Supprimer', 'Entfernen', 'Quitar'],
  lists: [
    'Your allowed and blocked senders',
    'Vos expéditeurs autorisés et bloqués',
    'Ihre erlaubten und gesperrten Absender',
    'Sus remitentes permitidos y bloqueados',
  ],
  listsHelp: [
    'Mail from an allowed sender passes if its domain confirms it. Viruses are still stopped.',
    'Le courrier d’un expéditeur autorisé passe si son domaine le confirme. Les virus restent bloqués.',
    'Post eines erlaubten Absenders kommt durch, wenn seine Domain sie bestätigt. Viren werden weiter gestoppt.',
    'El correo de un remitente permitido pasa si su dominio lo confirma. Los virus se siguen deteniendo.',
  ],
  sender: ['Address or domain', 'Adresse ou domaine', 'Adresse oder Domain', 'Dirección o dominio'],
  expired: [
    'The link is incomplete, or older than 14 days.',
    'Le lien est incomplet ou date de plus de 14 jours.',
    'Der Link ist unvollständig oder älter als 14 Tage.',
    'El enlace está incompleto o tiene más de 14 días.',
  ],
  badSender: [
    'Write an address or a domain, such as anna@example.org.',
    'Saisissez une adresse ou un domaine, par exemple anna@example.org.',
    'Geben Sie eine Adresse oder Domain ein, zum Beispiel anna@example.org.',
    'Escriba una dirección o un dominio, por ejemplo anna@example.org.',
  ],
  listRefused: [
    'Your list is full, or cannot be changed now.',
    'Votre liste est pleine ou ne peut pas être modifiée pour le moment.',
    'Ihre Liste ist voll oder lässt sich gerade nicht ändern.',
    'Su lista está llena o no se puede modificar ahora.',
  ],
  failed: [
    'That did not work. Try again later.',
    'L’opération a échoué. Réessayez plus tard.',
    'Das hat nicht geklappt. Versuchen Sie es später.',
    'No ha funcionado. Inténtelo más tarde.',
  ],
};

/** The texts in the first of these languages that has any. */
export function phrasesIn(wanted) {
  const language = wanted.map(each => each.slice(0, 2)).find(each => languages.includes(each)) ?? 'en';
  return {language, ...Object.fromEntries(Object.entries(phrases).map(([name, texts]) => [name, texts[languages.indexOf(language)]]))};
}
