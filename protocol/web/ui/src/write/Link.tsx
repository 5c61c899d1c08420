// Making, changing and removing a link.
import { useState } from 'preact/hooks';
import type Squire from 'squire-rte';
import { ask, Button, Dialog, Form, TextField } from '../kit';
import { isAddress } from './addresses';
import { escapeHTML } from './text';
import { formats as t } from './words';

interface Link {
  text: string;
  url: string;
}

export async function editLink(squire: Squire) {
  const range = squire.getSelection().cloneRange();
  const around = range.commonAncestorContainer;
  const anchor = (around instanceof Element ? around : around.parentElement)?.closest('a');
  if (anchor) range.selectNodeContents(anchor);
  const before = { text: range.toString(), url: anchor?.getAttribute('href') ?? '' };
  const link = await ask<Link>(close => <LinkDialog link={before} close={close} />);
  // The editor takes no focus until the dialog is gone.
  await new Promise(resolve => setTimeout(resolve));
  squire.focus().setSelection(range);
  if (!link) return;
  if (!link.url) squire.removeLink();
  else if (link.text === before.text && !range.collapsed) squire.makeLink(link.url);
  else squire.insertHTML(`<a href="${escapeHTML(link.url)}">${escapeHTML(link.text || link.url.replace(/^mailto:/, ''))}</a>`);
}

/** People leave out "https://" and "mailto:". */
function completeURL(typed: string): string {
  const url = /^[a-z]+:(?!\d+(\/|$))|^tel:/i.test(typed) ? typed : (isAddress(typed) && !typed.includes('/') ? 'mailto:' : 'https://') + typed;
  if (!/^(https?:\/\/[^\s/]+(\/|$)|(mailto|tel):.)/i.test(url)) throw new Error(t.badLink);
  return url;
}

function LinkDialog({ link, close }: { link: Link; close: (link?: Link) => void }) {
  const [text, setText] = useState(link.text);
  const [url, setURL] = useState(link.url);
  return (
    <Dialog title={t.link} onClose={close}>
      <Form onSubmit={() => close({ text, url: completeURL(url.trim()) })} onCancel={close}>
        <TextField name="url" label={t.linkAddress} value={url} onValue={setURL} inputMode="url" autocomplete="off" autocapitalize="off" />
        <TextField name="text" label={t.linkText} value={text} onValue={setText} autocomplete="off" />
        {link.url && <Button onClick={() => close({ text, url: '' })}>{t.removeLink}</Button>}
      </Form>
    </Dialog>
  );
}
