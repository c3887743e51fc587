// Turns the names of fields and of authors into words.

const labels = {
  totp: 'Second factor',
  record: 'TXT record',
  helloName: 'EHLO name',
  verifier: 'Password',
  tagAt: 'Mark as spam',
  quarantineAt: 'Quarantine spam',
  rejectAt: 'Refuse spam',
  catchAll: 'Catch-all',
  onSuppressed: 'Suppressed recipients',
  whenPublished: 'Signs once published',
  mailKind: 'Kind of mail',
};

export function label(name) {
  if (Object.hasOwn(labels, name)) return labels[name];
  const words = name[0].toUpperCase() + name.slice(1).replace(/[A-Z]/g, (letter) => ' ' + letter.toLowerCase());
  return words.replace(/\b(tls|lmtp|url|mx|ldap|http)\b/gi, (word) => word.toUpperCase());
}

/** A customer has neither the provider's commands nor its configuration. */
export const forCustomer = (sentence) =>
  sentence
    .replace(/\boperator(:\d+| \((root|uid \d+)\))/g, 'your provider')
    .replace(/\bweb:/g, '')
    .replace(/(filter\.reject-by-score|reject-means) .*/, 'your provider keeps such mail instead of refusing it')
    .replace(/[:;.] [^:;.`]*`chappe .*/s, '; ask your provider')
    .replace(/`([a-z][a-zA-Z]*)`/g, (_, name) => `“${label(name)}”`)
    .replace(/`[a-z-]+[.-][^`]*`/g, 'a setting of your provider');
