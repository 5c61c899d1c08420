// The readers of the web UI agree with those of the server.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import examples from '../../../../internal/input/testdata/examples.json';
import { parseSize } from '../src/core/size';
import { isAddress, parseAddresses } from '../src/write/addresses';

test('input: sizes', () => {
  for (const [text, want] of Object.entries(examples.sizes)) assert.equal(parseSize(text), want ?? Number.NaN, text);
});

test('input: addresses', () => {
  for (const [text, want] of Object.entries(examples.addresses)) {
    const found = parseAddresses(text).map(({ email }) => email);
    assert.equal(found.every(isAddress) ? found.join(' ') : null, want, text);
  }
});
