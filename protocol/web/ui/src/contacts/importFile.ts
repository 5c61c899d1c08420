// Imports a vCard or CSV file. The server converts it, and the page adds the contacts that are new.
import { fold } from '../core/format';
import { call, JmapError, upload } from '../core/jmap';
import type { SetResult } from '../core/types';
import { explain } from '../kit';
import { type Card, defaultBookIds, fullName, loadCards, newCard, saveCard, valuesOf } from './cards';
import { files } from './fileWords';
import { groupNamed, membersPatch } from './groups';

interface Contact {
  card: Card;
  groups?: string[];
}

interface Warning {
  code: 'badDate' | 'badCardDate' | 'ambiguousDate' | 'badAddress' | 'skippedRow' | 'moreWarnings';
  line: number;
  text: string;
}

interface Parsed {
  list: Contact[];
  omittedPhotos: number;
  warnings?: Warning[];
  problem?: { code: 'encoding' | 'format' | 'tooLarge' } | { code: 'quote' | 'incomplete'; line: number };
}

export interface Outcome {
  added: number;
  existing: number;
  omittedPhotos: number;
  failures: string[];
  warnings: string[];
}

/** Small enough for one request, even with photos. */
const cardsPerCall = 200;

export async function importFile(file: File, onProgress: (fraction: number) => void): Promise<Outcome> {
  const { list, omittedPhotos, problem, ...rest } = await call<Parsed>('ContactFile/parse', {
    blobId: (await upload(file)).blobId,
  });
  if (problem) throw new Error('line' in problem ? files[problem.code](String(problem.line)) : files[problem.code]);
  const warnings = (rest.warnings ?? []).map(({ code, line, text }) => files[code](String(line), text));
  if (!list.length && !warnings.length) throw new Error(files.empty);
  const fresh = newCards(list, await loadCards());
  const failures: string[] = [];
  for (let at = 0; at < fresh.length; at += cardsPerCall) {
    onProgress(at / fresh.length);
    failures.push(...(await create(fresh.slice(at, at + cardsPerCall))));
  }
  await loadCards();
  await addToGroups(list);
  return {
    added: fresh.length - failures.length,
    existing: list.length - fresh.length,
    omittedPhotos,
    failures,
    warnings,
  };
}

/** Contacts with the same name, addresses and numbers are one, even if a file has lost their uids. */
function identityOf(card: Card) {
  const numbers = valuesOf(card, 'phones').map(number => number.replace(/\D/g, ''));
  const addresses = valuesOf(card, 'emails').map(fold);
  return JSON.stringify([fullName(card) || valuesOf(card, 'organizations')[0], addresses.sort(), numbers.sort()]);
}

/** Returns the cards that do not exist yet. The others get the uid of the existing card, for their groups. */
function newCards(list: Contact[], existing: Card[]): Card[] {
  const uids = new Map<string, string>();
  const note = (card: Card) => uids.set(card.uid, card.uid).set(identityOf(card), card.uid);
  existing.forEach(note);
  return list.flatMap(({ card }) => {
    const known = uids.get(card.uid) ?? uids.get(identityOf(card));
    card.uid = known ?? card.uid;
    if (!known) note(card);
    return known ? [] : [card];
  });
}

/** Returns the failures. A uid that exists is from an earlier try of the same request. */
async function create(cards: Card[]): Promise<string[]> {
  const addressBookIds = await defaultBookIds();
  const { notCreated } = await call<SetResult<Card>>('ContactCard/set', {
    create: { ...cards.map(card => ({ ...card, addressBookIds })) },
  });
  return Object.entries(notCreated ?? {})
    .filter(([, problem]) => problem.type !== 'alreadyExists')
    .map(
      ([i, problem]) => `${fullName(cards[+i]) || valuesOf(cards[+i], 'emails')}: ${explain(new JmapError(problem))}`,
    );
}

async function addToGroups(list: Contact[]) {
  const members = new Map<string, string[]>();
  for (const { card, groups = [] } of list) {
    for (const name of groups.filter(Boolean)) members.set(name, [...(members.get(name) ?? []), card.uid]);
  }
  for (const [full, uids] of members) {
    const group = groupNamed(full) ?? newCard();
    await saveCard(group, { ...(!group.id && { kind: 'group', name: { full } }), ...membersPatch(group, uids) });
  }
}
