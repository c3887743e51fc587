// The log of changes, with the old and the new values.
import { count, empty, h, table, text, time } from './dom.js';
import { link, plain } from './page.js';
import { label } from './wording.js';

/** A secret has no values. Of a list, the log has only the items that differ. */
function difference(change, namesObject) {
  const values = [
    change.old && ['was ', h('del', {}, text(change.old, 300))],
    change.old && change.new && ', ',
    change.new && ['new ', h('ins', {}, text(change.new, 300))],
  ];
  return h(
    'div',
    { class: 'soft' },
    namesObject && [text(change.object), ', '],
    `${label(change.field)}: `,
    change.old || change.new ? values : 'changed',
  );
}

const summary = (row) => [
  text(row.objects[0]),
  row.count > 1 && ` and ${count(row.count - 1)} more`,
  row.fields?.map((each) => difference(each, row.count > 1)),
];

export const changes = ({ changes, next }) =>
  !changes.length ? empty('Nothing was changed yet.') : [
    table([['Time', (row) => time(row.at)], ['By', (row) => text(plain(row.by))], ['Change', summary], [
      'Reason',
      (row) => text(row.reason),
    ]], changes),
    next && h('p', {}, h('a', { href: link('customers', { kind: 'changes', before: next }) }, 'Older changes')),
  ];
