// What the buttons do, after saying so.
import type { Node, Nodes } from '../api.gen';
import { change, confirm, confirmByName, showOnce, translate } from '../kit';
import { t } from './words';

const sentences = (...all: (string | false)[]) => all.filter(Boolean).join(' ');
const showInvite = (title: string, token: string) => showOnce(title, t.runThere, `quorumail join ${token}`);

export async function drain({ id, name }: Node, { self }: Nodes) {
  if (await confirm({ title: `${t.drain}: ${name}?`, text: sentences(t.drainDoes, id === self && t.losesPage), action: t.drain })) await change('node.drain', { id });
}

export async function invite({ nodes }: Nodes, role?: 'witness' | 'replica') {
  const texts = { store: [t.invite, t.inviteDoes], witness: [t.inviteWitness, t.inviteWitnessDoes], replica: [t.inviteReplica, t.inviteReplicaDoes] };
  const [title, does] = texts[role ?? 'store'];
  const voterDown = role !== 'replica' && !!nodes?.some(node => !node.alive && node.role !== 'replica');
  if (!(await confirm({ title: `${title}?`, text: sentences(does, voterDown && t.nodeDown), action: title }))) return;
  await showInvite(title, (await change('node.invite', { role })).token);
}

export async function replace({ id, name }: Node, { self }: Nodes) {
  const title = `${t.replace}: ${name}`;
  if (!(await confirm({ title: `${title}?`, text: sentences(t.replaceDoes, id === self && t.losesPage), action: t.replace }))) return;
  const { token } = await change('node.replace', { id });
  if (token) await showInvite(title, token);
}

export async function remove({ id, name, role }: Node, { self, nodes }: Nodes) {
  // A removed node does not hear that it is done.
  if (id === self) throw new Error(t.removeElsewhere);
  const left = (nodes ?? []).filter(node => node.id !== id && node.voter && node.alive).length;
  await confirmByName(name, sentences(t.removeDoes, role !== 'replica' && left < 3 && t.tooFew), () => removeUntilDone(id));
}

const removalSeconds = 30;

/** The cluster forgets a removal that nobody keeps asking for. */
async function removeUntilDone(id: string) {
  for (let second = 0; ; second++) {
    const { done, waiting, waiting_message } = await change('node.remove', { id });
    if (done) return;
    if (second === removalSeconds) throw new Error(sentences(t.notRemoved, translate(waiting_message, waiting)));
    await new Promise(resolve => setTimeout(resolve, 1000));
  }
}

export async function finishUpgrade() {
  if (await confirm({ title: `${t.finish}?`, text: t.finishDoes, action: t.finish, danger: true })) await change('upgrade.finish');
}
