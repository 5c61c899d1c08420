import assert from 'node:assert/strict';
import { test } from 'node:test';
import { separator } from '../src/admin/lists/files';
import { durations, formatQuantity, parseQuantity, sizes, spellOut } from '../src/admin/settings/units';
import { inVietnamese } from './language';

test('CSV: the separator is the one that Excel expects in the language', () => {
  assert.deepEqual([separator(), inVietnamese(separator)], [',', ';']);
});

test('settings: a quantity is shown in the largest unit that divides it', () => {
  assert.deepEqual(parseQuantity('1h30m', durations), { amount: '90', unit: 'm' });
  assert.deepEqual(parseQuantity('2048MiB', sizes), { amount: '2', unit: 'GiB' });
  assert.deepEqual(parseQuantity('0', sizes), { amount: '0', unit: 'MiB' });
  assert.equal(spellOut('1h to 30d', durations), '1 hour to 30 days');
});

test('settings: a fraction is sent in the smallest unit', () => {
  assert.equal(formatQuantity({ amount: '2', unit: 'd' }, durations), '2d');
  assert.equal(formatQuantity({ amount: '1.5', unit: 'KiB' }, sizes), '1536B');
});
