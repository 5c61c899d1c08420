import { href, route } from '../../core/router';
import { common } from '../../core/words';
import type { QueueEntry } from '../api.gen';
import { Badge, labelFor, Noted, read, Table, terms, translate, useLoad, when } from '../kit';
import { entryActions, previewAction } from './actions';
import { states, t } from './words';

function holder({ held_by: who }: QueueEntry) {
  if (who === 'checks') return t.heldAsStolen;
  if (who === 'sender check') return t.heldWhenDue;
  return who && t.heldBy(who);
}

/** The reply of a remote server is shown as it was received. */
const reasonOf = (e: QueueEntry) => (e.peer && e.code && !e.held ? e.reason : translate(e.reason_message, e.reason));

function State({ entry: e }: { entry: QueueEntry }) {
  if (e.held) return e.quarantined ? <Badge tone="bad">{states.quarantined}</Badge> : <Noted note={holder(e)}><Badge tone="warning">{states.held}</Badge></Noted>;
  if (e.trying) return <Badge tone="good">{states.trying}</Badge>;
  return <Noted note={`${t.nextTry} ${when(e.next)}`}><Badge>{e.notice && e.notice !== 'delayed' ? states.notice : labelFor(states, e.queue)}</Badge></Noted>;
}

function Subject({ id }: { id: string }) {
  const message = useLoad(() => read('queue.show', { id }), [id]).value?.messages?.[0];
  return <>{message ? message.subject || common.noSubject : id}</>;
}

/** What is in quarantine is judged by its subject; other people's subjects are not shown without need. */
export const EntryTable = ({ entries, empty }: { entries: QueueEntry[]; empty: string }) => (
  <Table rows={entries} id={e => `${e.recipient} (${e.message}.${e.number})`} empty={empty} actions={e => [previewAction(e), ...entryActions(e)]} columns={[
    [t.message, e => <Noted note={when(e.since)}><a href={href(route.value[0], e.queue_id)}>{e.quarantined ? <Subject id={e.queue_id} /> : e.queue_id}</a></Noted>],
    [t.sender, e => e.sender || t.noSender],
    [t.recipient, e => e.recipient],
    [t.reason, e => <Noted note={e.peer}>{!e.held && e.code} {reasonOf(e)}</Noted>],
    [terms.state, e => <State entry={e} />],
  ]} />
);
