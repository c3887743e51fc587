// Findings by hits and by mistakes, and what operators and users have added.
import {advice, badge, count, h, plural, points, table, text, time} from './dom.js';
import {action, get, link, panel, plain, post} from './page.js';
import {share} from './plots.js';
import {removal, senderEntries} from './orders.js';

const shownMost = 20;

export function filter() {
  const rules = Promise.all([get('filter/outcomes'), get('filter/rules')]).then(([outcomes, listing]) => {
    const known = new Map(listing.rules.map(rule => [rule.name, rule]));
    const rows = Object.entries(outcomes.rules).map(([name, counts]) => ({...known.get(name), ...counts, name, good: counts.released + counts.answered + counts.allowed}));
    return {...outcomes, rows, falsePositives: listing.falsePositives};
  });
  return [
    h('div', {class: 'columns'}, panel('Findings by hits', () => rules, byHits), panel('Findings by mistakes', () => rules, byMistakes)),
    panel('Allowed and blocked senders', () => get('entries/senders'), entries),
    panel('Campaigns', () => get('verdicts'), campaigns),
    panel('Lessons', () => get('learning', {limit: shownMost}), lessons),
  ];
}

export const tenantFilter = () => [
  h('p', {}, 'Thresholds are part of each ', h('a', {href: link('customers', {kind: 'domain'})}, 'domain'), '. You can also ', h('a', {href: link('customers', {kind: 'entry'})}, 'allow and block senders'), '.'),
  panel('Lessons, which apply only to your incoming mail', () => get('learning', {limit: 200}), lessons),
];

const name = ['Finding', rule => [text(rule.name), h('div', {class: 'soft'}, text(rule.summary))]];
const weight = ['Weight', rule => rule.weight != null && points(rule.weight), 'number'];
const top = (rows, key) => rows.filter(rule => rule[key] > 0).sort((first, second) => second[key] - first[key]).slice(0, shownMost);

const byHits = ({rows, messages, since}) => [
  h('p', {class: 'soft'}, plural(messages, 'message'), ' since ', time(since), '.'),
  table([name, weight, ['Hits', rule => count(rule.hits), 'number'], ['Share', rule => share(rule.hits, messages), 'graph']], top(rows, 'hits'), 'The filter has found nothing yet.'),
];

const byMistakes = ({rows, falsePositives}) => [
  falsePositives != null && h('p', {}, advice(falsePositives.summary)),
  h('p', {class: 'soft'}, 'Findings that gave points to mail that was later released, answered or allowed.'),
  table([name, weight, ['Good mail', rule => `${count(rule.good)} of ${count(rule.hits)}`, 'number'], ['Share', rule => share(rule.good, Math.max(rule.hits, rule.good), 'bad'), 'graph']],
    top(rows.filter(rule => rule.weight > 0), 'good'), 'There are none so far.'),
];

const entries = list => [
  h('div', {class: 'row'}, senderEntries('')),
  table([
    ['Entry', row => text(row.text)], ['By', row => text(row.by)], ['Reason', row => text(row.reason)], ['Until', row => time(row.expires) ?? 'no end'], ['Action', row => removal(row.text)],
  ], list.entries.toSorted((first, second) => second.addedAt.localeCompare(first.addedAt)).slice(0, 200), 'There are no entries.'),
  list.entries.length > 200 && h('p', {class: 'soft'}, `These are the newest of ${count(list.entries.length)} entries.`),
];

const drop = row => action('Delete held mail', 'administrator', {
  about: row.fingerprint, tone: 'danger', explanation: 'Deletes the messages that are held for this campaign, on all nodes. For 7 days, "chappe dropped recover" undoes it.',
  run: async ({reason}) => `${plural(Object.values((await post('verdicts/drop', {fingerprint: row.fingerprint, reason})).deleted).reduce((sum, number) => sum + number, 0), 'message')} deleted.`,
});

const campaigns = list => table([
  ['Fingerprint', row => h('code', {}, row.fingerprint.slice(0, row.fingerprint.indexOf(':') + 13))], ['By', row => text(row.order?.by ?? row.origins.map(origin => origin.name).join(', '))],
  ['First seen', row => time(row.first)], ['Held on this node', row => count(row.heldMessages), 'number'], ['Reason', row => text(row.order?.reason)], ['Action', drop],
], list.verdicts.filter(row => row.consequence !== 'none').slice(0, 200), 'There are no campaigns.');

const undo = row => action('Undo', 'help-desk', {
  about: row.subject, explanation: 'The filter forgets this lesson on all nodes.',
  run: ({reason}) => post('learning', {action: 'undo', ids: [row.lesson], reason}).then(() => 'Undone.'),
});

const lessons = list => [
  h('p', {class: 'soft'}, `Taught: ${count(list.spam)} spam, ${count(list.good)} good. Learned from answers: ${count(list.answered)}.`,
    list.ownMail != null && ` Automatic: ${count(list.provenSpam)} spam, ${count(list.ownMail)} good.`),
  table([
    ['Time', row => time(row.at)], ['Class', row => row.isSpam ? badge('spam', 'bad') : badge('good', 'good')], ['Subject', row => text(row.subject)], ['By', row => text(plain(row.by))], ['Action', undo],
  ], list.lessons, 'Nothing was taught yet.'),
];
