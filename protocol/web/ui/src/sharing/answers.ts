// Who has replied to the emails of shared folders. The server notes the user and the time.
import { signal } from '@preact/signals';
import { useEffect } from 'preact/hooks';
import { call } from '../core/jmap';
import { onChange } from '../core/push';
import type { Address } from '../core/types';

export interface Answer extends Address {
  emailId: string;
  isUser: boolean;
  answeredAt: string;
}

/** By email id, the oldest first. An email is missing until the server has been asked about it. */
const known = signal<Record<string, Answer[]>>({});
const watchers = new Set<{ id: string }>();
let due = false;
let turn = 0;

/** Asks about all emails on the screen in one request. If that fails, the last answer stays. */
async function reload() {
  if (due) return;
  due = true;
  await Promise.resolve();
  due = false;
  const ids = [...new Set([...watchers].map(({ id }) => id))];
  const mine = ++turn;
  const result = ids.length && (await call<{ list: Answer[] }>('EmailAnswer/get', { ids }).catch(() => undefined));
  if (!result || mine !== turn) return;
  const sorted = result.list.toSorted((a, b) => a.answeredAt.localeCompare(b.answeredAt));
  known.value = Object.fromEntries(ids.map(id => [id, sorted.filter(answer => answer.emailId === id)]));
}

onChange('Email', reload);

/** The replies to an email, kept up to date; undefined until they are known. */
export function useAnswers(id?: string): Answer[] | undefined {
  useEffect(() => {
    if (!id) return;
    const watcher = { id };
    watchers.add(watcher);
    reload();
    return () => void watchers.delete(watcher);
  }, [id]);
  return id ? known.value[id] : undefined;
}

/** Notes that the user has replied, or has taken the reply back. The reply is sent even if this fails. */
export const recordAnswer = (emailId: string, answered: boolean) =>
  call('EmailAnswer/set', { emailId, answered }).then(reload, () => {});
