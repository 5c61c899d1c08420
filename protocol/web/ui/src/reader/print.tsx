// Printing. Browsers cut a frame through its lines at a page's end, so the messages are laid out in one frame of their own, and that is printed.
import { render } from 'preact';
import { loadEmail } from '../core/jmap';
import type { Email } from '../core/types';
import { common } from '../core/words';
import { fileName, filesOf } from './Attachments';
import { emptyDocument } from './sanitize';
import { documentOf } from './document';
import { fitPaper } from './fit';
import { Header } from './Header';
import { showImages } from './images';
import { t } from './words';

// Containment keeps a mail from painting over the header above it.
const styles = `
  body { margin: 0; font: 10pt/1.45 system-ui, sans-serif; }
  h1 { font-size: 15pt; }
  dl { display: grid; grid-template-columns: auto 1fr; gap: 0 1em; margin: 1.5em 0; padding-top: 1em; border-top: 1px solid #999; break-inside: avoid; }
  dt { font-weight: 600; }
  dd { margin: 0; }
  section { contain: paint; }`;

export async function print(ids: string[]) {
  const messages: { email: Email; root: HTMLElement }[] = [];
  for (const id of ids) {
    const email = await loadEmail(id);
    const root = documentOf(email);
    await showImages(root, email, false);
    messages.push({ email, root });
  }
  const paper = await newFrame();
  const subject = (paper.document.title = messages[0].email.subject || common.noSubject);
  render(<><style>{styles}</style><h1>{subject}</h1>{messages.map(message => <Printed {...message} />)}</>, paper.document.body);
  await Promise.allSettled(messages.flatMap(({ root }) => [...root.querySelectorAll('img')]).map(image => image.decode()));
  for (const { root } of messages) fitPaper(root);
  paper.print();
}

// A shadow root keeps each mail's style sheets to itself.
function Printed({ email, root }: { email: Email; root: HTMLElement }) {
  const files = filesOf(email).map(fileName).join(', ');
  return (
    <>
      <Header email={email} />
      <section><div ref={host => host?.attachShadow({ mode: 'open' }).append(root)} /></section>
      {files && <p><b>{t.attachments}:</b> {files}</p>}
    </>
  );
}

/** allow-modals is for the print dialog; scripts stay forbidden. The frame stays until the next, since not every browser says when it has printed. */
function newFrame(): Promise<Window> {
  document.querySelector('.paper')?.remove();
  const frame = Object.assign(document.createElement('iframe'), { className: 'paper', sandbox: 'allow-same-origin allow-modals', srcdoc: emptyDocument });
  document.body.append(frame);
  return new Promise(resolve => (frame.onload = () => resolve(frame.contentWindow!)));
}
