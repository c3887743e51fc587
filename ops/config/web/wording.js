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

/** The node writes its help and its errors for the provider. */
const customerPhrases = [
  [
    /`recipients`: (".*") is missing, but an alias .*/,
    'An alias or the catch-all leads to $1, so it must be in the list of recipients.',
  ],
  [/an account needs a `password`.*/, 'An account needs a password.'],
  [/the name must be a free one in a domain of .*/, 'The name must be an unused address in one of your domains.'],
  ['a login name; a tenant uses an address in one of its domains', 'an address in one of your domains'],
  ['The node stores only a verifier.', 'At least 8 characters.'],
  ["the tenant's domains", 'your domains'],
  ['as its tenant', 'as your provider has set'],
  ['With use=next:', 'If “Use” is “next”,'],
  ['the incoming mail of a tenant, or of all', 'your incoming mail'],
  ['the events of a tenant, or those of all', 'the events of your mail'],
  [/for all (of a tenant|mail that the tenant sends)/, 'for all mail that you send'],
  ['A tenant chooses among its `pools`.', 'Ask your provider which pools you can use.'],
];

/** A customer has neither the provider's commands nor its configuration. */
export const forCustomer = (sentence) =>
  customerPhrases.reduce((result, phrase) => result.replace(...phrase), sentence)
    .replace(/\boperator(:\d+| \((root|uid \d+)\))/g, 'your provider')
    .replace(/\bweb:/g, '')
    .replace(/(filter\.reject-by-score|reject-means) .*/, 'your provider keeps such mail instead of refusing it')
    .replace(/[:;.] [^:;.`]*`chappe .*/s, '; ask your provider')
    .replace(/`([a-z][a-zA-Z]*)`/g, (_, name) => `“${label(name)}”`)
    .replace(/`[a-z-]+[.-][^`]*`/g, 'a setting of your provider');
