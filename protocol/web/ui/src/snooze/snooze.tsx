// Snoozing conversations. The cluster returns them to the inbox (protocol/jmap/snooze).
import { signal } from '@preact/signals';
import { follow } from '../core/follow';
import { ownerOf } from '../core/ids';
import { call, JmapError } from '../core/jmap';
import { mailboxByRole } from '../core/mailboxes';
import type { ConversationAction, MarkProps } from '../core/parts';
import type { EmailState } from '../core/types';
import { common, words } from '../core/words';
import { Icon, toast } from '../kit';
import { dayAndTime, pickTime } from '../kit/pickTime';
import { idsOf, leave, move, roleIn } from '../mail/actions';
import { inTurn, type Patch, reportUndoable } from '../mail/changes';
import { getEmails } from '../mail/rows';
import type { Target } from '../mail/selection';
import { isOwn } from '../mail/view';

const t = words('snooze', {
  snooze: 'Snooze',
  title: 'Snooze until…',
  unsnooze: 'Unsnooze',
  until: 'Snoozed until {1}',
  returned: 'Back from snooze',
  noTime: 'No return time',
  tooMany: 'You can have at most {1} snoozed messages.',
});

const maxSnoozed = 2000;
const maxSeconds = 5 * 365 * 86_400;

/** Dates by email id. */
const times = signal({ pending: {} as Record<string, string>, returned: {} as Record<string, string> });
const refresh = follow(
  'Snooze',
  () => call<typeof times.value>('Snooze/list'),
  value => {
    times.value = value;
  },
);

const isIn = (role: 'snoozed' | 'inbox', email: EmailState) => !!email.mailboxIds[mailboxByRole(role)?.id ?? ''];
const emailsOf = ({ conversations }: Target) => conversations.flatMap(conversation => conversation.emails);

/** Returns the id of the Snoozed folder. */
async function add(emailIds: string[], until: Date | string): Promise<string> {
  try {
    return (await call<{ mailboxId: string }>('Snooze/add', { emailIds, until })).mailboxId;
  } catch (error) {
    throw error instanceof JmapError && error.type === 'tooManySnoozed' ? new Error(t.tooMany(maxSnoozed)) : error;
  }
}

async function snoozeEmails(ids: string[], until: Date) {
  if (ids.length > maxSnoozed) throw new Error(t.tooMany(maxSnoozed));
  const before = await getEmails<EmailState>(ids, ['mailboxIds']);
  const former = times.value.pending;
  const folder = await add(ids, until);
  const moved = before.filter(email => !email.mailboxIds[folder]);
  const text = t.until(dayAndTime(until));
  if (moved.length)
    reportUndoable(
      text,
      moved.map(email => [email.id, moveBack(email, folder)]),
    );
  else toast(text, { action: { label: common.undo, run: () => inTurn(() => restoreTimes(ids, former)) } });
  await refresh();
}

function moveBack({ mailboxIds }: EmailState, folder: string): Patch {
  const back = Object.keys(mailboxIds).map(id => [`mailboxIds/${id}`, true]);
  return { ...Object.fromEntries(back), [`mailboxIds/${folder}`]: null };
}

async function restoreTimes(ids: string[], former: Record<string, string>) {
  for (const until of new Set(ids.flatMap(id => former[id] ?? [])))
    await add(
      ids.filter(id => former[id] === until),
      until,
    );
}

async function snooze(target: Target) {
  const until = await pickTime({ title: t.title, action: t.snooze, maxSeconds });
  if (!until) return;
  const work = inTurn(async () =>
    snoozeEmails(
      (await idsOf(target)).filter(id => !ownerOf(id)),
      until,
    ),
  );
  if (roleIn(target) !== 'snoozed') leave(target, work);
}

/** Only received mail of the user's own account can be snoozed. */
function canSnooze(target: Target): boolean {
  if (ownerOf(target.view.mailboxId) || ['drafts', 'sent', 'junk', 'trash'].includes(roleIn(target) ?? ''))
    return false;
  return (
    !!target.allBut ||
    target.conversations.every(({ emails }) =>
      emails.some(email => !ownerOf(email.id) && (!isOwn(email) || isIn('inbox', email))),
    )
  );
}

function unsnooze(target: Target) {
  if (roleIn(target) === 'snoozed') return move(target, 'inbox');
  // In search results, only the snoozed messages of a conversation move.
  move({ ...target, view: { ...target.view, mailboxId: mailboxByRole('snoozed')?.id } }, 'inbox');
}

export const snoozeActions: ConversationAction[] = [
  {
    icon: 'inbox',
    label: () => t.unsnooze,
    offered: target =>
      roleIn(target) === 'snoozed' || (!target.allBut && emailsOf(target).some(email => isIn('snoozed', email))),
    run: unsnooze,
  },
  { icon: 'snoozed', label: () => t.snooze, keys: ['b'], offered: canSnooze, run: snooze },
];

/** Says when a conversation returns, or that it has returned and is still unread. */
export function SnoozeMark({ emails, short }: MarkProps) {
  const { pending, returned } = times.value;
  const snoozed = emails.filter(email => !ownerOf(email.id) && isIn('snoozed', email));
  const [until] = snoozed.flatMap(email => pending[email.id] ?? []).sort();
  const isBack = emails.some(email => returned[email.id] && !email.keywords.$seen && isIn('inbox', email));
  if (!snoozed.length && !isBack) return null;
  const text = until ? t.until(dayAndTime(until)) : snoozed.length ? t.noTime : t.returned;
  return (
    <span class="badge time-mark" title={text}>
      <Icon name="snoozed" />
      <span class={short && !snoozed.length ? 'sr-only' : ''}>{short && until ? dayAndTime(until) : text}</span>
    </span>
  );
}
