// The user's scripts at the server (RFC 9661).
import { call, download, JmapError, set, upload } from '../core/jmap';
import type { GetResult } from '../core/types';
import { withPassword } from '../security/withPassword';
import { quote, readScript, writeScript, type Filter, type Forms } from './sieve';
import { t } from './words';

export interface Script {
  id: string;
  name: string;
  blobId: string;
  isActive: boolean;
  text: string;
  forms?: Forms;
}

export interface Stored {
  state: string;
  scripts: Script[];
  active?: Script;
  /** The script that the forms show and write. */
  ours?: Script;
  filters: Filter[];
}

let last: Script[] = [];

async function withText(script: Script): Promise<Script> {
  const text = last.find(s => s.blobId === script.blobId)?.text ?? (await (await download(script.blobId)).text()).replaceAll('\r\n', '\n');
  return { ...script, text, forms: readScript(text) };
}

export async function load(): Promise<Stored> {
  const { state, list } = await call<GetResult<Script>>('SieveScript/get');
  const scripts = (last = await Promise.all(list.map(withText)));
  const active = scripts.find(s => s.isActive);
  const ours = active?.forms ? active : scripts.find(s => s.forms);
  return { state, scripts, active, ours, filters: ours?.forms?.filters ?? [] };
}

const includes = (outer: Script, inner: Script) => !!outer.text.match(/^[^#\n]*\binclude\b.*/gim)?.some(line => line.includes(`${quote(inner.name)};`));

/** Whether a script is the active one, or is included by that, or by one that is. */
export function runs(stored: Stored, script: Script): boolean {
  const running = new Set(stored.active && [stored.active]);
  for (const outer of running) stored.scripts.filter(inner => includes(outer, inner)).forEach(inner => running.add(inner));
  return running.has(script);
}

const maxTries = 5;
let turn: Promise<unknown> = Promise.resolve();

/**
 * Has `plan` make the arguments of a /set from what is stored now, and anew if that has changed before they arrive: by another window, or by this very
 * request at a node that died before it answered. So a plan must be harmless when it is carried out twice. Changes wait for each other.
 */
function change(plan: (stored: Stored) => Promise<object>): Promise<unknown> {
  async function attempt(tries: number): Promise<unknown> {
    const stored = await load();
    const args = { ...(await plan(stored)), ifInState: stored.state };
    return withPassword(() => set('SieveScript', args)).catch(error => {
      if (error instanceof JmapError && error.type === 'stateMismatch' && tries < maxTries) return attempt(tries + 1);
      throw error;
    });
  }
  return (turn = turn.catch(() => {}).then(() => attempt(1)));
}

async function putting(script: Script | undefined, name: string, text: string) {
  const { blobId } = await upload(new Blob([text.replaceAll('\n', '\r\n')], { type: 'application/sieve' }));
  return script ? { update: { [script.id]: { blobId } } } : { create: { new: { name, blobId } } };
}

function freeName({ scripts }: Stored): string {
  let name = 'filters';
  for (let n = 2; scripts.some(s => s.name === name); n++) name = `filters-${n}`;
  return name;
}

/** Saves the filters and has them run. A hand-written script that was active goes on running, after them. */
export const changeFilters = (edit: (filters: Filter[]) => Filter[]) => change(async stored => {
  const { ours, active } = stored;
  const running = ours && runs(stored, ours);
  const text = writeScript({ filters: edit(stored.filters), next: running ? ours.forms!.next : active?.name });
  return { ...(await putting(ours, freeName(stored), text)), onSuccessActivateScript: running ? null : (ours?.id ?? '#new') };
});

/** Makes a hand-written script the one that runs, or none. Filters that run stay in front of it. */
export const chooseScript = (script?: Script) => change(async stored => {
  const { ours, filters } = stored;
  if (!ours || !runs(stored, ours)) return { onSuccessDeactivateScript: true, onSuccessActivateScript: script?.id };
  const leads = script && includes(script, ours);
  const text = writeScript({ filters, next: leads ? undefined : script?.name });
  return { ...(await putting(ours, ours.name, text)), onSuccessActivateScript: leads ? script.id : ours.id };
});

/** Saves a text in place of `seen`, which is what the editor began with. `mayReplace` is asked if the script is another by now. */
export const saveScript = (name: string, text: string, seen: Script | undefined, mayReplace: () => Promise<boolean>) => change(async ({ scripts }) => {
  const now = scripts.find(s => s.id === seen?.id) ?? scripts.find(s => s.name === name);
  if (now && now.text !== text && now.text !== seen?.text && !(await mayReplace())) throw new Error(t.notSaved);
  return putting(now, name, text);
});

export const deleteScript = (script: Script) => change(async () => ({ destroy: [script.id] }));
