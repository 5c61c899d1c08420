// What became of a message, in sentences. What other servers said stays in their words.
import './story.css';
import { locale, size } from '../../core/format';
import { href } from '../../core/router';
import type { Trace, TraceEvent } from '../api.gen';
import { translate } from '../kit';
import { folders, sentences, t } from './words';

function sentence(kind: string, address?: string) {
  const [label, recipient] = [sentences[kind], address || t.somebody];
  return typeof label === 'function' ? label(recipient) : (label ?? `${kind}: ${recipient}`);
}

function connection({ client, helo, tls }: TraceEvent) {
  const from = helo ? `${client} (${helo})` : `${client}`;
  return tls ? t.cameEncrypted(from, tls) : t.came(from);
}

const headline = (e: TraceEvent) => (e.sender === undefined ? sentence(e.kind, e.address) : t.accepted(e.sender || t.system, size(e.bytes ?? 0)));

/** An administrator's action is stored as "WHO" or "WHO: REASON" (store/state/queueadmin.go). */
const byHand = (e: TraceEvent) => ['held', 'released', 'retried', 'bounced', 'deleted'].includes(e.kind) && /^(token )?\S+(: |$)/.test(e.text ?? '');

const remark = (e: TraceEvent) => (byHand(e) ? `${t.by} ${translate(e.text_message, e.text)}` : translate(e.text_message, e.text));

const details = (e: TraceEvent) => [
  e.recipients && t.addressed(e.recipients.join(', ')),
  e.account && t.submitted(e.account),
  e.client && connection(e),
  e.checks && `${t.checks} ${translate(e.checks_message, e.checks)}`,
  e.peer && e.code ? `${t.answered(e.peer)} ${e.code} ${e.text ?? ''}` : e.peer ? `${t.at(e.peer)} ${translate(e.text_message, e.text)}` : remark(e),
  ...(e.placed ?? []).map(({ mailbox, account, error, error_message }) => {
    const folder = Object.hasOwn(folders, mailbox) ? folders[mailbox] : `“${mailbox}”`;
    return error ? `${t.notPlaced(folder, account)} ${translate(error_message, error)}` : t.placed(folder, account);
  }),
  ...(e.queued ?? []).map(entry => sentence(...(entry.split(': ') as [string, string]))),
].filter(Boolean);

const circumstances = (e: TraceEvent) => [
  new Date(e.time).toLocaleString(locale.value, { dateStyle: 'medium', timeStyle: 'medium' }), e.node, e.attempt && `${t.attempt} ${e.attempt}`, e.message_id,
].filter(Boolean).join(' · ');

export const Story = ({ trace }: { trace: Trace }) => (
  <ol class="story">
    {trace.omitted && <li class="muted">{t.earlier} {trace.omitted}</li>}
    {trace.events?.map(e => (
      <li data-kind={e.kind}>
        <p><strong>{headline(e)}</strong> {e.related && <a href={href('trace', e.related)}>{t.related} {e.related}</a>}</p>
        {details(e).map(line => <p>{line}</p>)}
        <small class="muted">{circumstances(e)}</small>
      </li>
    ))}
  </ol>
);
