import assert from 'node:assert/strict';
import { test } from 'node:test';
import { session } from '../src/core/jmap';
import { mailboxes, sharedMailboxes } from '../src/core/mailboxes';
import { labels, labelsLoaded } from '../src/labels/labels';
import { NotLoaded, parseSearch } from '../src/search/parse';
import { inVietnamese } from './language';

const filterOf = (text: string) => parseSearch(text).filter;
const and = (...conditions: object[]) => ({ operator: 'AND', conditions });
const or = (...conditions: object[]) => ({ operator: 'OR', conditions });
const not = (condition: object) => ({ operator: 'NOT', conditions: [condition] });

test('search: OR binds closer than AND, and brackets group', () => {
  assert.deepEqual(filterOf('a b OR c'), and({ text: 'a' }, or({ text: 'b' }, { text: 'c' })));
  assert.deepEqual(filterOf('a HOẶC (b -c)'), or({ text: 'a' }, and({ text: 'b' }, not({ text: 'c' }))));
  assert.deepEqual(filterOf('subject:(a OR b)'), or({ subject: 'a' }, { subject: 'b' }));
  assert.deepEqual(filterOf('-subject:“a b”'), not({ subject: '"a b"' }));
});

test('search: stray brackets and colons are not errors', () => {
  assert.deepEqual(filterOf(') "hoa don" - ('), and({ text: '"hoa don"' }, {}));
  for (const text of ['9:30', 'https://x.test/a', 'Re:']) assert.deepEqual(filterOf(text), { text });
});

test('search: operators have English, Vietnamese and Telex spellings', () => {
  assert.deepEqual(filterOf('từ: hung'), { from: 'hung' });
  assert.deepEqual(filterOf('to:an'), or({ to: 'an' }, { cc: 'an' }, { bcc: 'an' }));
  assert.deepEqual(filterOf('tên_tệp:pdf'), { attachmentName: 'pdf' });
  for (const text of ['is:unread', 'í:unread', 'là:"chưa đọc"'])
    assert.deepEqual(filterOf(text), { notKeyword: '$seen' });
  assert.deepEqual(filterOf('há:attachment'), { hasAttachment: true });
});

test('search: days begin in the local time zone, and sizes have binary units', () => {
  assert.deepEqual(filterOf('before:2020-01-01'), { before: '2019-12-31T17:00:00Z' });
  assert.deepEqual(filterOf('after:31/1/2020'), { after: '2020-01-30T17:00:00Z' });
  assert.deepEqual(filterOf('smaller:1,5M'), { maxSize: 1_572_864 });
  assert.deepEqual(filterOf('larger:2kb'), { minSize: 2048 });
  const days = (Date.now() - Date.parse(filterOf('newer_than:2w').after as string)) / 86_400_000;
  assert.equal(Math.floor(days), 14);
});

test('search: an error names the mistake', () => {
  assert.throws(() => filterOf('before:31/2/2026'), /“31\/2\/2026” is not valid/);
  assert.throws(() => filterOf('larger:big'), /“big” is not valid/);
  assert.throws(() => filterOf('form:mai'), /“form:” is not a search operator/);
  assert.throws(() => filterOf('from:'), /after “from:”/);
  assert.throws(() => filterOf('in:nowhere'), /no folder “nowhere”/);
});

test('search: folders are found by role, path and translated name', () => {
  session.value = { accounts: { A2: { name: 'Sales' } } };
  mailboxes.value = [
    { id: 'M1', name: 'Junk', role: 'junk', parentId: null },
    { id: 'M2', name: 'Thuế', role: null, parentId: null },
    { id: 'M3', name: '2026', role: null, parentId: 'M2' },
  ];
  sharedMailboxes.value = [{ id: 'M1~A2', name: 'Inbox', role: 'inbox', parentId: null }];
  assert.deepEqual(parseSearch('in:spam'), { filter: { inMailbox: 'M1' }, namesPlace: true, mailboxId: 'M1' });
  assert.equal(parseSearch('-in:spam').namesPlace, false);
  assert.deepEqual(parseSearch('in:anywhere'), { filter: {}, namesPlace: true, mailboxId: undefined });
  assert.deepEqual(filterOf('in:thue/2026'), { inMailbox: 'M3' });
  for (const text of ['in:Sales/Inbox', 'trong:"sales/hop thu den"'])
    assert.deepEqual(
      inVietnamese(() => filterOf(text)),
      { inMailbox: 'M1~A2' },
    );
});

test('search: a label waits for the list of labels', () => {
  assert.throws(() => filterOf('label:a'), NotLoaded);
  labelsLoaded.value = true;
  labels.value = [{ name: 'Dự án', keyword: 'project', color: 'red' }];
  assert.deepEqual(filterOf('label:du-an'), { hasKeyword: 'project' });
  assert.throws(() => filterOf('label:missing'), /no label or folder “missing”/);
});
