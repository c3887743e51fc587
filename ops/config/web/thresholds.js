// A domain's thresholds as named choices, and its digest.
import { empty, facts, h, points } from './dom.js';
import { action, choice, usualReason } from './page.js';
import { label } from './wording.js';

/** The choices lie around these scores if the provider has turned the action off. */
const usual = { tagAt: 5, quarantineAt: 10, rejectAt: 15 };
const languages = { en: 'English', fr: 'French', de: 'German', es: 'Spanish' };

function levels(name, standard, present) {
  const level = (title, factor) => {
    const score = points((standard ?? usual[name]) * factor);
    return [score, `${title}: from ${score} points`];
  };
  const all = [
    ['', `Default: ${standard == null ? 'never' : `from ${points(standard)} points`}`],
    level('Strict', 0.75),
    level('Lenient', 1.5),
    ['off', 'Never'],
  ];
  return all.some(([value]) => value === present) ? all : [...all, [present, `Custom: from ${present} points`]];
}

/** The node compares only the scores that the domain sets, and not the defaults between them. */
function checkOrder(values, defaults) {
  const score = (name) => Number(values[name] || defaults[name]);
  const names = Object.keys(usual).filter((name) => !Number.isNaN(score(name)));
  for (const [index, severe] of names.slice(1).entries()) {
    const mild = names[index];
    if (score(mild) <= score(severe) || !values[mild] && !values[severe]) continue;
    throw new Error(
      `“${label(mild)}” would never apply, because “${label(severe)}” begins at fewer points. Change both.`,
    );
  }
}

export function spamFilter(domain, defaults, change) {
  const present = (name) => String(domain[name] ?? '').replace(/^(false|off)$/i, 'off');
  const settings = [
    ...Object.keys(usual).map((name) => [label(name), name, levels(name, defaults[name], present(name))]),
    ['Digest of the quarantine', 'digest', [['', 'Default: as your provider has set'], [
      'true',
      'For every recipient',
    ]]],
    ['Language of the digest', 'language', [
      ['', `Default: ${languages[defaults.language]}`],
      ...Object.entries(languages),
    ]],
  ];
  const edits = (values) =>
    Object.fromEntries(
      settings.filter(([, name]) => values[name] !== present(name))
        .map(([, name]) => [name, name === 'digest' ? values.digest === 'true' : values[name] || null]),
    );
  return [
    empty(
      'The more a message looks like spam, the more points it gets. It gets the most severe action that its points reach.',
    ),
    facts(settings.map(([title, name, options]) => [title, options.find(([value]) => value === present(name))[1]])),
    empty('Mail that would be refused can go to quarantine instead, if the filter is not sure enough.'),
    !domain.origin && h(
      'p',
      {},
      action('Change', 'administrator', {
        about: domain.name,
        usualReason,
        confirmation: 'Save',
        explanation: 'Strict stops more spam, but also more good mail.',
        fields: () => settings.map(([title, name, options]) => choice(title, name, options, present(name))),
        run(values) {
          checkOrder(values, defaults);
          return change(() => edits(values), values.reason);
        },
      }),
    ),
  ];
}
