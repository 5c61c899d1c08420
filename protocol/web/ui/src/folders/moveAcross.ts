// Moves between accounts. Email/set moves within one account only.
import { bare, ownerOf, within } from '../core/ids';
import { accountId, call } from '../core/jmap';
import type { SetResult } from '../core/types';

type Patch = Record<string, true | null>;

const foldersIn = (patch: Patch, added: boolean) =>
  Object.keys(patch).flatMap(path => (path.startsWith('mailboxIds/') && !!patch[path] === added ? path.slice(11) : []));

/** Whether a patch takes an email from the folders of one account to those of another. */
export const crosses = (patch: Patch) =>
  foldersIn(patch, true).some(to => foldersIn(patch, false).some(from => ownerOf(from) !== ownerOf(to)));

/**
 * Carries out patches that cross accounts. The server moves each email in one step and keeps its
 * id, so a repeated request changes nothing, and the inverse patch moves the email back.
 */
export async function moveAcross(patches: [string, Patch][]): Promise<Pick<SetResult, 'updated' | 'notUpdated'>> {
  const moves = new Map<string, string[]>();
  const keywords: Record<string, Patch> = {};
  for (const [id, patch] of patches) {
    const [from, to] = [foldersIn(patch, false), foldersIn(patch, true)];
    for (let i = 0; i < Math.max(from.length, to.length); i++) {
      const route = `${from[i] ?? from[0]} ${to[i] ?? to[0]}`;
      moves.set(route, [...(moves.get(route) ?? []), id]);
    }
    const rest = Object.entries(patch).filter(([path]) => path.startsWith('keywords/'));
    if (rest.length) keywords[within(bare(id), ownerOf(to[0]))] = Object.fromEntries(rest);
  }
  const result = { updated: {} as Record<string, null>, notUpdated: {} as NonNullable<SetResult['notUpdated']> };
  for (const [route, ids] of moves) {
    const [from, to] = route.split(' ');
    const account = (id: string) => ownerOf(id) ?? accountId();
    const move = { fromMailboxId: from, toAccountId: account(to), toMailboxId: bare(to), ids: ids.map(bare) };
    const problem = await call('Email/move', { accountId: account(from), ...move }).then(
      () => undefined,
      error => error.problem ?? Promise.reject(error),
    );
    for (const id of ids) {
      if (problem) result.notUpdated[id] = problem;
      else result.updated[id] = null;
    }
  }
  // Keywords such as $junk are best effort: the user may lack the right to set them there.
  if (Object.keys(keywords).length && Object.keys(result.updated).length) await call('Email/set', { update: keywords });
  return result;
}
