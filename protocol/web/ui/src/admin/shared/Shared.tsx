// Shared mailboxes: creating them, and who may read them and send from them.
import { go, href } from '../../core/router';
import { common } from '../../core/words';
import { levelOf } from '../../sharing/levels';
import { AddressFields, chosenAddress, domainChoices } from '../domains/address';
import {
  AddButton,
  type AdminScreen,
  askForm,
  Badge,
  change,
  confirmRemoval,
  entriesOf,
  Select,
  Show,
  Table,
  TextField,
  terms,
  useRead,
  verbatim,
} from '../kit';
import { type Member, sharedMailboxes } from './mailboxes';
import { t } from './words';

async function create() {
  const domains = await domainChoices();
  const address = await askForm({
    title: t.add,
    action: common.add,
    initial: { local: '', domain: domains[0], name: '' },
    fields: field => (
      <>
        <AddressFields field={field} domains={domains} />
        <TextField label={terms.name} hint={t.nameHint} required autocomplete="off" {...field('name')} />
      </>
    ),
    async submit(values) {
      const mailbox = chosenAddress(values);
      await change('share.create', { mailbox, name: values.name.trim().normalize() });
      return mailbox;
    },
  });
  if (address) go('shared', address);
}

const shownMembers = 4;

const List = () => (
  <Show of={useRead('share.list')}>
    {shares => (
      <Table
        rows={sharedMailboxes(shares)}
        id={m => m.address}
        search={m => `${m.address} ${m.name} ${m.members.map(({ who }) => who)}`}
        empty={t.empty}
        columns={[
          [terms.address, m => <a href={href('shared', m.address)}>{m.address}</a>],
          [terms.name, m => m.name],
          [
            t.members,
            m =>
              m.members
                .slice(0, shownMembers + 1)
                .map(({ who }, i) => (i < shownMembers ? who : '…'))
                .join(', ') || terms.none,
          ],
        ]}
      >
        <AddButton run={create}>{t.add}</AddButton>
      </Table>
    )}
  </Show>
);

const sendModes = (): [string, string][] => [
  ['', t.cannotSend],
  ['on-behalf', t.sendOnBehalf],
  ['as', t.sendAs],
];

/** Without a member it adds one, or several. */
function editMember(mailbox: string, member?: Member) {
  const inbox = member?.inbox;
  return askForm({
    title: member?.who ?? t.addMember,
    action: member ? undefined : common.add,
    initial: { who: member?.who ?? '', rights: inbox ? levelOf(inbox.rights) : 'write', send: inbox?.send ?? '' },
    fields: field => (
      <>
        {!member && <TextField label={t.member} required inputMode="email" {...verbatim} {...field('who')} />}
        <Select
          label={t.access}
          options={[
            ['read', t.read],
            ['write', t.write],
            ['all', t.all],
          ]}
          {...field('rights')}
        />
        <Select label={t.sending} hint={t.sendingHint} options={sendModes()} {...field('send')} />
      </>
    ),
    async submit({ who, rights, send }) {
      const members = member ? [who] : await entriesOf(who);
      for (const one of members) await change('share.member', { mailbox, who: one, rights, send });
    },
  });
}

const Access = ({ inbox }: Member) => (
  <>
    {inbox ? inbox.rights && t[levelOf(inbox.rights)] : t.someFolders}{' '}
    {inbox?.denied && <Badge tone="warning">{t.denied}</Badge>}
  </>
);

function Members({ id: mailbox }: { id: string }) {
  const remove = (who: string) => confirmRemoval(who, t.removal, () => change('share.remove', { mailbox, who }));
  return (
    <Show of={useRead('share.list', { mailbox })}>
      {shares => {
        const [found] = sharedMailboxes(shares);
        if (!found) return <p class="empty">{t.missing}</p>;
        return (
          <Table
            rows={found.members}
            id={m => m.who}
            empty={t.noMembers}
            columns={[
              [t.member, m => m.who],
              [t.access, m => <Access {...m} />],
              [t.sending, m => sendModes().find(([mode]) => mode === (m.inbox?.send ?? ''))?.[1]],
            ]}
            actions={m => [
              m.who.includes('@') && { label: common.edit, run: () => editMember(mailbox, m) },
              { label: terms.remove, danger: true, run: () => remove(m.who) },
            ]}
          >
            <b>{found.name}</b>
            <span class="grow" />
            <a class="button" href={href('accounts', mailbox)}>
              {t.account}
            </a>
            <AddButton run={() => editMember(mailbox)}>{t.addMember}</AddButton>
          </Table>
        );
      }}
    </Show>
  );
}

export const sharedScreen: AdminScreen = {
  id: 'shared',
  icon: 'inbox',
  title: () => t.title,
  View: List,
  Detail: Members,
  forDomains: true,
};
