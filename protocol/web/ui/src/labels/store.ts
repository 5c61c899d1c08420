// Loads and changes the labels. They are the records on the server, and the keywords that mail clients have set.
import { effect, signal, untracked } from '@preact/signals';
import { follow } from '../core/follow';
import { locale } from '../core/format';
import { call, get, JmapError, set } from '../core/jmap';
import type { EmailState } from '../core/types';
import { patchEmails } from '../mail/changes';
import { listing } from '../mail/listing';
import { allIds } from '../mail/rows';
import { colors, impliedLabel, isLabel, keywordFor, keywordPath } from './keywords';
import { type Label, labels, labelsLoaded } from './labels';
import { t } from './words';

const stored = signal({ records: [] as Label[], inUse: [] as string[] });

async function load() {
  try {
    const [records, { list }] = await Promise.all([get<Label>('Label'), call<{ list: string[] }>('Keyword/list')]);
    return { records, inUse: list.filter(isLabel) };
  } catch (error) {
    labelsLoaded.value = true; // a search for a label need not wait any longer
    throw error;
  }
}

const refresh = follow('Label', load, value => {
  stored.value = value;
  labelsLoaded.value = true;
});

const sameName = (a: string, b: string) => a.toLowerCase() === b.toLowerCase();

effect(() => {
  const { records, inUse } = stored.value;
  const implied = inUse.filter(keyword => !records.some(record => record.keyword === keyword)).map(impliedLabel);
  const all: Label[] = [];
  for (const label of [...records, ...implied]) {
    const clashes = all.some(other => sameName(other.name, label.name));
    all.push(clashes ? { ...label, name: `${label.name} (${label.keyword})` } : label);
  }
  const { compare } = new Intl.Collator(locale.value, { numeric: true });
  labels.value = all.sort((a, b) => compare(a.name, b.name));
});

const byKeyword = (keyword: string) => labels.value.find(label => label.keyword === keyword);
export const byName = (name: string) => labels.value.find(label => sameName(label.name, name));

const keywordsOf = (emails: EmailState[]) =>
  [...new Set(emails.flatMap(email => Object.keys(email.keywords)))].filter(isLabel);

/** The labels that any of the emails has. In a shared folder, these include the labels of colleagues. */
export const labelsOf = (emails: EmailState[]) =>
  keywordsOf(emails)
    .sort()
    .map(keyword => byKeyword(keyword) ?? impliedLabel(keyword));

// A keyword that a mail client has just set for the first time gets its entry in the sidebar.
const noticed = new Set<string>();
effect(() => {
  const shown = keywordsOf(listing.value?.slice.value?.rows.flatMap(row => row.emails) ?? []);
  const fresh = untracked(() => shown.filter(keyword => !noticed.has(keyword) && !byKeyword(keyword)));
  for (const keyword of fresh) noticed.add(keyword);
  if (fresh.length) untracked(refresh);
});

/** The color for a new label. */
export const nextColor = () => colors[(labels.value.length + 3) % (colors.length - 1)];

/** Creates a label, or changes `label`. A label keeps its keyword, so no message changes. Returns the keyword. */
export async function saveLabel(label: Label | undefined, typed: string, color: string): Promise<string> {
  const name = typed.normalize().replace(/\s+/g, ' ').trim();
  if (!name || /["“”]/.test(name)) throw new Error(t.badName);
  if (byName(name) && byName(name)?.keyword !== label?.keyword) throw new Error(t.taken(name));
  const keyword = label?.keyword ?? keywordFor(name, candidate => !!byKeyword(candidate));
  const id = label?.id ?? (await create({ keyword, name, color }));
  if (id) await set('Label', { update: { [id]: { name, color } } });
  await refresh();
  return keyword;
}

/** Returns the id of the record that has the keyword already, if there is one. */
async function create(label: Label): Promise<string | undefined> {
  try {
    await set('Label', { create: { new: label } });
  } catch (error) {
    if (error instanceof JmapError && error.problem.existingId) return error.problem.existingId;
    throw error instanceof JmapError && error.type === 'overQuota' ? new Error(t.tooMany) : error;
  }
}

/** Removes the keyword from all messages, and then the record. If the user stops that, the label stays. Reports whether it is gone. */
export async function deleteLabel({ id, keyword }: Label): Promise<boolean> {
  const labelled = () => allIds({ hasKeyword: keyword });
  await patchEmails(await labelled(), () => ({ [keywordPath(keyword)]: null }));
  if ((await labelled()).length) return false;
  if (id) await set('Label', { destroy: [id] });
  await refresh();
  return true;
}
