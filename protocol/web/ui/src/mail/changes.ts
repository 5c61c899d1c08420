// Changes any number of emails, and takes that back.
import { signal } from '@preact/signals';
import { beforeReload } from '../core/build';
import { call, JmapError, set } from '../core/jmap';
import type { EmailState, SetResult } from '../core/types';
import { common } from '../core/words';
import { crosses, moveAcross } from '../folders/moveAcross';
import { fail, toast } from '../kit/toast';
import { chunkSize, getEmails } from './rows';
import { t } from './words';

/** RFC 8620 §5.3. It names single keywords and mailboxes, so it can be repeated, and keeps what another client changes meanwhile. */
export type Patch = Record<string, true | null>;

let queue: Promise<unknown> = Promise.resolve();
let waiting = 0;

/** Does the user's actions in their order, even if one has to be repeated, and tells of their errors. */
export function inTurn(action: () => Promise<unknown>) {
  waiting++;
  return (queue = queue.then(action).catch(fail).then(() => waiting--));
}

beforeReload(() => queue);
addEventListener('beforeunload', event => void (waiting && event.preventDefault()));

/** Returns how many were done before the user said stop. */
async function inChunks<T>(items: T[], work: (chunk: T[]) => Promise<unknown>): Promise<number> {
  let done = 0;
  let stopped = false;
  const progress = signal('');
  const close = items.length > chunkSize() ? toast(progress, { seconds: 0, action: { label: t.stop, run: () => (stopped = true) } }) : undefined;
  try {
    for (; done < items.length && !stopped; done += chunkSize()) {
      progress.value = t.working(done, items.length);
      await work(items.slice(done, done + chunkSize()));
    }
  } finally {
    close?.();
  }
  return Math.min(done, items.length);
}

/** Returns the ids of those that were changed, and the first refusal. */
async function update(patches: [string, Patch][]) {
  const local = patches.filter(([, patch]) => !crosses(patch));
  const result = local.length ? await call<SetResult>('Email/set', { update: Object.fromEntries(local) }) : undefined;
  const moved = await moveAcross(patches.filter(([, patch]) => crosses(patch)));
  return { updated: Object.keys({ ...result?.updated, ...moved.updated }), refusal: Object.values({ ...result?.notUpdated, ...moved.notUpdated }).find(problem => problem.type !== 'notFound') };
}

function withoutWhatHolds(email: EmailState, patch: Patch): Patch {
  return Object.fromEntries(Object.entries(patch).filter(([path, value]) => {
    const [property, key] = path.split('/') as ['keywords' | 'mailboxIds', string];
    return (email[property][key.replaceAll('~1', '/').replaceAll('~0', '~')] === true) !== !!value;
  }));
}

const inverse = (patch: Patch): Patch => Object.fromEntries(Object.entries(patch).map(([path, value]) => [path, value ? null : true]));

let last: { patches: [string, Patch][]; closeToast: () => void } | undefined;

/** Patches emails as they are now. With `report`, the user is told and can undo it, also the part that was done before an error. */
export async function patchEmails(ids: string[], patchFor: (email: EmailState) => Patch, report?: (count: number) => string) {
  const back: [string, Patch][] = [];
  try {
    await inChunks(ids, async chunk => {
      const emails = await getEmails<EmailState>(chunk, ['keywords', 'mailboxIds']);
      const patches = new Map(emails.map(email => [email.id, withoutWhatHolds(email, patchFor(email))]));
      const { updated, refusal } = await update([...patches].filter(([, patch]) => Object.keys(patch).length));
      for (const id of updated) back.push([id, inverse(patches.get(id)!)]);
      if (refusal) throw new JmapError(refusal);
    });
  } finally {
    if (report && back.length) reportUndoable(report(back.length), back);
  }
}

/** Tells of an action that the patches take back. */
export function reportUndoable(text: string, patches: [id: string, patch: Patch][]) {
  last?.closeToast();
  last = { patches, closeToast: toast(text, { action: { label: common.undo, run: undo } }) };
}

export const undo = (): Promise<unknown> => inTurn(async () => {
  if (!last?.patches.length) return;
  const { patches, closeToast } = last;
  closeToast();
  const done = await inChunks(patches, async chunk => {
    const { refusal } = await update(chunk);
    if (refusal) throw new JmapError(refusal);
  });
  patches.splice(0, done);
  if (!patches.length) last.closeToast = toast(t.undone);
});

/** Deletes emails from a mailbox for good. One that has been rescued meanwhile, or has a copy in another mailbox, stays there. */
export async function expunge(ids: string[], mailboxId: string) {
  const done = await inChunks(ids, async chunk => {
    const emails = (await getEmails<EmailState>(chunk, ['mailboxIds'])).filter(email => email.mailboxIds[mailboxId]);
    const copied = emails.filter(email => Object.keys(email.mailboxIds).length > 1);
    await set('Email', {
      update: Object.fromEntries(copied.map(email => [email.id, { [`mailboxIds/${mailboxId}`]: null }])),
      destroy: emails.filter(email => !copied.includes(email)).map(email => email.id),
    });
  });
  reportFinal(t.destroyed(done));
}

/** Tells of an action that cannot be undone. Neither can the one before it, from now on. */
export function reportFinal(text: string) {
  last?.closeToast();
  last = { patches: [], closeToast: toast(text) };
}
