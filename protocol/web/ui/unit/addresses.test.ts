import assert from 'node:assert/strict';
import { test } from 'node:test';
import { distinct, formatAddress, isAddress, parseAddresses, parseMailto, shortened } from '../src/write/addresses';

test('addresses: pasted lists are split as people mean them', () => {
  const cases = {
    'Trần, Đức <a@x.test>; "Lê; Hà" <b@x.test>': [
      ['Trần, Đức', 'a@x.test'],
      ['Lê; Hà', 'b@x.test'],
    ],
    'c@x.test d@x.test,\r\nmailto:e@x.test': [
      [null, 'c@x.test'],
      [null, 'd@x.test'],
      [null, 'e@x.test'],
    ],
    'Vũ An\te@x.test': [['Vũ An', 'e@x.test']],
    '\u202ef@x.test\u200b': [[null, 'f@x.test']],
    'nguyen v': [[null, 'nguyen v']],
    ' ; ': [],
  };
  for (const [text, want] of Object.entries(cases))
    assert.deepEqual(
      parseAddresses(text).map(({ name, email }) => [name, email]),
      want,
      text,
    );
});

test('addresses: a formatted address reads back', () => {
  for (const name of [null, 'Lê Hà', 'Hà, "Kế toán"', 'a@b <c>']) {
    const address = { name, email: 'ha@x.test' };
    assert.deepEqual(parseAddresses(formatAddress(address)), [address]);
  }
});

test('addresses: syntax', () => {
  for (const good of ['a.b+c@x.test', '"a b"@x.test', 'hà@côngty.vn']) assert.ok(isAddress(good), good);
  for (const bad of ['kt@', '@x.test', 'a..b@x.test', 'a b@x.test', 'a@x..test']) assert.ok(!isAddress(bad), bad);
});

test('addresses: duplicates differ only in case', () => {
  const list = ['a@x.test', 'A@x.test', 'b@x.test'].map(email => ({ name: null, email }));
  assert.deepEqual(distinct(list, [{ email: 'B@x.test' }]), [list[0]]);
});

test('addresses: a long one keeps its end', () => {
  assert.match(shortened(`it@example.test.${'secure.'.repeat(20)}evil.test`), /^it@example\.test\.….{39}evil\.test$/);
});

test('addresses: a mailto link gives only harmless fields', () => {
  assert.deepEqual(parseMailto('mailto:a+b@x.test?Subject=1+1%0A%C4%91&body=a%0Ab&from=x@x.test&cc=c@x.test'), {
    to: [{ name: null, email: 'a+b@x.test' }],
    cc: [{ name: null, email: 'c@x.test' }],
    bcc: [],
    subject: '1+1 đ',
    body: 'a\nb',
  });
});
