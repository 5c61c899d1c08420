// Aliases and groups, which differ only in their words.
import { number } from '../../core/format';
import { common, words } from '../../core/words';
import type { Alias } from '../api.gen';
import { AddressFields, chosenAddress, domainChoices } from '../domains/address';
import {
  AddButton, askForm, Badge, change, changed, confirmRemoval, addressesOf, addressLines, Noted, Show, Table, terms, TextArea, TextField, useRead, verbatim, type AdminScreen, type PartBinder,
} from '../kit';

const t = words('admin.aliases', {
  description: 'Description',
  removal: 'Mail to this address will no longer be delivered to its recipients. No accounts are removed. The retention rules and other policies of a group are deleted with it.',
  outside: 'External recipients',
  more: 'and {1} more',
});

const kinds = {
  alias: words('admin.aliases.alias', {
    title: 'Aliases',
    add: 'Add alias',
    targets: 'Delivers to',
    empty: 'No aliases yet. An alias is an additional address, such as info@, that delivers to an account.',
  }),
  group: words('admin.aliases.group', {
    title: 'Groups',
    add: 'Add group',
    targets: 'Members',
    empty: 'No groups yet. Mail sent to a group is delivered to all its members.',
  }),
};

type Kind = keyof typeof kinds;

const Fields = ({ kind, field }: { kind: Kind; field: PartBinder<{ targets: string; description: string }> }) => (
  <>
    <TextArea label={kinds[kind].targets} hint={terms.onePerLine} required {...verbatim} {...field('targets')} />
    <TextField label={t.description} autocomplete="off" {...field('description')} />
  </>
);

async function add(kind: Kind) {
  const domains = await domainChoices();
  await askForm({
    title: kinds[kind].add,
    action: common.add,
    initial: { local: '', domain: domains[0], targets: '', description: '' },
    fields: field => <><AddressFields field={field} domains={domains} /><Fields kind={kind} field={field} /></>,
    submit: async values => change(`${kind}.add`, { address: chosenAddress(values), targets: await addressesOf(values.targets), description: values.description }),
  });
}

const without = (these: string[], those: string[]) => these.filter(one => !those.some(other => other.toLowerCase() === one.toLowerCase()));

const edit = (kind: Kind, { address, description }: Alias, targets: string[]) => askForm({
  title: address,
  initial: { targets: addressLines(targets), description },
  fields: field => <Fields kind={kind} field={field} />,
  // Only the difference is sent, so that a member whom somebody else has added meanwhile stays.
  async submit(values) {
    const typed = await addressesOf(values.targets);
    return change(`${kind}.set`, { address, add: without(typed, targets), remove: without(targets, typed), ...changed({ description }, { description: values.description }) });
  },
});

const shownTargets = 4;

const Targets = ({ targets, elsewhere }: { targets: string[]; elsewhere?: string[] }) => (
  <>
    {targets.slice(0, shownTargets).join(', ')} {elsewhere && <Badge tone="warning">{t.outside}</Badge>}
    {targets.length > shownTargets && <details><summary>{t.more(number(targets.length - shownTargets))}</summary>{targets.slice(shownTargets).join(', ')}</details>}
  </>
);

const List = ({ kind }: { kind: Kind }) => (
  <Show of={useRead(`${kind}.list`)}>{aliases => (
    <Table rows={aliases} id={a => a.address} search={a => `${a.address} ${a.description} ${a.targets}`} empty={kinds[kind].empty}
      columns={[
        [terms.address, a => <Noted note={a.description}>{a.address} {a.directory && <Badge>LDAP: {a.directory}</Badge>}</Noted>],
        [kinds[kind].targets, a => <Targets targets={a.targets ?? []} elsewhere={a.elsewhere} />],
      ]}
      actions={a => (a.directory ? [] : [
        { label: common.edit, run: () => edit(kind, a, a.targets ?? []) },
        { label: terms.remove, danger: true, run: () => confirmRemoval(a.address, t.removal, () => change(`${kind}.remove`, { address: a.address })) },
      ])}>
      <AddButton run={() => add(kind)}>{kinds[kind].add}</AddButton>
    </Table>
  )}</Show>
);

const people = { path: 'M9 5a3.5 3.5 0 1 0 0 7 3.5 3.5 0 0 0 0-7M2 20c2-6 12-6 14 0m0-15c4 1 4 6 0 7m2 3.5c2 .7 3.3 2 4 4.5' };

export const aliasesScreen: AdminScreen = { id: 'aliases', key: 'l', icon: 'forward', title: () => kinds.alias.title, View: () => <List kind="alias" />, forDomains: true };
export const groupsScreen: AdminScreen = { id: 'groups', key: 'r', icon: people, title: () => kinds.group.title, View: () => <List kind="group" />, forDomains: true };
