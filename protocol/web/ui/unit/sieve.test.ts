import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { type Filter, readScript, writeScript } from '../src/filters/sieve';

const saved = readFileSync('testdata/filters.sieve', 'utf8');

const scriptOf = (more: Partial<Filter>) =>
  writeScript({
    filters: [
      { id: '1', name: 'n', on: true, match: 'all', conditions: [], actions: [], stop: false, spam: true, ...more },
    ],
  });

test('filters: a saved script is written again unchanged', () => {
  assert.equal(writeScript(readScript(saved)), saved);
});

test('filters: a script that a person has changed is not shown as forms', () => {
  for (const text of [`${saved}discard;\n`, saved.replace('stop;', 'keep;'), '# filter: {', 'keep;'])
    assert.equal(readScript(text), undefined);
});

test('filters: the next script is included last', () => {
  const forms = { filters: [], next: 'my "own"' };
  assert.match(writeScript(forms), /include :personal :optional "my \\"own\\"";\n$/);
  assert.deepEqual(readScript(writeScript(forms)), forms);
});

test('filters: both places of a Vietnamese tone mark match', () => {
  const subject = (value: string) => scriptOf({ conditions: [{ field: 'subject', relation: 'contains', value }] });
  assert.match(subject('hóa đơn'), /"subject" \["hóa đơn", "hoá đơn"\]/);
  assert.match(subject('quý hoàn'), /"subject" "quý hoàn"/);
});

test('filters: flags are set before the message is filed', () => {
  const actions = [
    { verb: 'move', value: 'A' },
    { verb: 'star', value: '' },
  ];
  assert.match(scriptOf({ actions }), /addflag "\\\\Flagged";\n {2}fileinto :create "A";/);
});

test('filters: a name cannot leave its comment', () => {
  assert.doesNotMatch(scriptOf({ name: 'a\ndiscard;' }), /^discard/m);
});
