import assert from 'node:assert/strict';
import { test } from 'node:test';
import { safeName, uniqueNames } from '../src/attachments/names';
import { textToHTML } from '../src/write/text';

test('quoting: ">" becomes nested blockquotes', () => {
  const open = '<blockquote type="cite">';
  assert.equal(
    textToHTML('a\r\n> b\n>> c\n\n> d'),
    `<div>a</div>${open}<div>b</div>${open}<div>c</div></blockquote></blockquote><div><br></div>${open}<div>d</div></blockquote>`,
  );
  assert.equal(textToHTML('>'.repeat(1000)).split(open).length - 1, 20);
});

test('quoting: markup is escaped, and spaces are kept', () => {
  assert.equal(textToHTML(' <b>  &'), '<div>&nbsp;&#60;b&#62;&nbsp; &#38;</div>');
});

test('file names: no path, device name or hidden file', () => {
  const cases = {
    '../../x.pdf': '_.._x.pdf',
    'CON.txt': '_CON.txt',
    '.profile ': 'profile',
    'a\u202efdp.exe': 'afdp.exe',
    '..': '_',
  };
  for (const [name, want] of Object.entries(cases)) assert.equal(safeName(name), want);
  assert.equal(safeName(`${'ệ'.repeat(100)}.pdf`), `${'ệ'.repeat(66)}.pdf`);
});

test('file names: equal ones are numbered', () => {
  assert.deepEqual(uniqueNames(['ảnh.png', 'ẢNH.png', 'ảnh (3).png', 'ảnh.png']), [
    'ảnh.png',
    'ẢNH (2).png',
    'ảnh (3).png',
    'ảnh (4).png',
  ]);
});
