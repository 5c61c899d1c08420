import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fold, nameOf, size } from '../src/core/format';
import { mapIds, within } from '../src/core/ids';
import { mailboxes, mailboxTree } from '../src/core/mailboxes';
import { explainJunk } from '../src/junk/explain';
import { t as junk, reasons } from '../src/junk/words';
import { impliedLabel, isLabel, keywordFor } from '../src/labels/keywords';
import { comparators, keepInPlace } from '../src/mail/order';
import { inVietnamese } from './language';

test('sorting: ties go to the newest message', () => {
  const newest = { property: 'receivedAt', isAscending: false };
  assert.deepEqual(comparators(), [newest]);
  assert.deepEqual(comparators('oldest'), [{ ...newest, isAscending: true }]);
  assert.deepEqual(comparators('size'), [{ property: 'size', isAscending: false }, newest]);
  assert.deepEqual(comparators('unread'), [{ property: 'hasKeyword', keyword: '$seen' }, newest]);
});

test('sorting: the open conversation keeps its place', () => {
  const rows = (ids: string) => [...ids].map(threadId => ({ threadId }));
  assert.deepEqual(keepInPlace(rows('abcd'), rows('nacdb'), 'b'), rows('nabcd'));
  assert.deepEqual(keepInPlace(rows('abcd'), rows('acd'), 'b'), rows('abcd'));
  assert.deepEqual(keepInPlace(rows('abcd'), rows('dabc')), rows('dabc'));
});

test('sorting: folders with a role come first, and children follow their parent', () => {
  const folder = (id: string, role = null, parentId = null) => ({ id, name: id, role, parentId });
  mailboxes.value = [
    folder('Q10'),
    folder('A', null, 'Q2'),
    folder('Q2'),
    folder('Trash', 'trash'),
    folder('Z', 'inbox'),
  ];
  assert.deepEqual(
    mailboxTree.value.map(({ id }) => id),
    ['Z', 'Trash', 'Q2', 'A', 'Q10'],
  );
});

test('labels: keywords are those of Thunderbird', () => {
  const free = () => false;
  assert.equal(keywordFor('Khách hàng', free), 'kh=c3=a1ch=20h=c3=a0ng');
  assert.equal(keywordFor('Junk', free), '=6aunk');
  assert.equal(
    keywordFor('a', keyword => keyword === 'a'),
    'a_1',
  );
  assert.equal(impliedLabel('d=e1=bb=b1=20=c3=a1n').name, 'Dự án');
  assert.equal(impliedLabel('$label1').name, 'Important');
});

test('labels: the bookkeeping of clients is not shown', () => {
  assert.deepEqual(['$seen', 'nonjunk', 'invitation-accepted', '$label2', 'junkyard'].filter(isLabel), [
    '$label2',
    'junkyard',
  ]);
});

test('junk: only the fields above the Received field are believed', () => {
  const received = { name: 'Received', value: 'by mail.example.test' };
  const fields = [
    {
      name: 'X-Spam-Signs',
      value: 'score=6.5 NO_DATE=0.5 BAYES_99=3.5 REPUTATION_DOMAIN=-2.0 URIBL_A1=3.0 NEW_RULE=1.5',
    },
    { name: 'X-Spam-Flag', value: 'YES' },
  ];
  assert.deepEqual(explainJunk({ headers: [...fields, received], reported: false }), [
    reasons.learned,
    reasons.badLink,
    reasons.other,
  ]);
  assert.deepEqual(explainJunk({ headers: [received, ...fields], reported: false }), [junk.moved]);
});

test('shared accounts: only ids get the suffix', () => {
  const email = { id: 'E1', subject: 'E1', messageId: ['E1'], mailboxIds: { M1: true } };
  const shared = { ...email, id: 'E1~A2', mailboxIds: { 'M1~A2': true } };
  assert.deepEqual(
    mapIds(email, id => within(id, 'A2')),
    shared,
  );
});

test('formats: names and sizes', () => {
  assert.equal(fold('Đặng HOÁ'), 'dang hoa');
  assert.equal(nameOf({ name: ' \u202e', email: 'a@x.test' }), 'a@x.test');
  assert.deepEqual([0, 1536, 2 ** 30].map(size), ['0 B', '1.5 KB', '1 GB']);
  assert.equal(
    inVietnamese(() => size(1536)),
    '1,5 KB',
  );
});
