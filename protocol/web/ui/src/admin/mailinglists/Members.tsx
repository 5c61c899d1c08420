// The members of one mailing list.
import { common } from '../../core/words';
import type { MailingListMember } from '../api.gen';
import {
  AddButton,
  addressesOf,
  ask,
  askForm,
  change,
  Dialog,
  Noted,
  Show,
  Table,
  TextArea,
  terms,
  useRead,
  verbatim,
} from '../kit';
import { t } from './words';

const showMembers = (address: string) =>
  ask(close => (
    <Dialog title={address} onClose={() => close()} wide>
      <Members address={address} />
    </Dialog>
  ));

const statusOf = ({ status }: MailingListMember) => t[status as 'subscribed' | 'unsubscribed' | 'disabled' | 'group'];

const add = (address: string) =>
  askForm({
    title: t.addMembers,
    action: common.add,
    initial: { members: '' },
    fields: field => <TextArea label={t.members} required {...verbatim} {...field('members')} />,
    submit: async values => change('mailing-list.members', { address, add: await addressesOf(values.members) }),
  });

function Members({ address }: { address: string }) {
  return (
    <Show of={useRead('mailing-list.show', { address })}>
      {list => (
        <Table
          rows={list.members ?? []}
          id={member => member.address}
          search={member => `${member.address} ${statusOf(member)}`}
          empty={t.members}
          columns={[
            [terms.address, member => <Noted note={member.direct ? '' : t.indirect}>{member.address}</Noted>],
            [t.status, statusOf],
          ]}
          actions={member => [
            (member.status === 'unsubscribed' || member.status === 'disabled') && {
              label: t.resume,
              run: () => change('mailing-list.members', { address, resume: [member.address] }),
            },
            member.direct &&
              !list.directory && {
                label: terms.remove,
                danger: true,
                run: () => change('mailing-list.members', { address, remove: [member.address] }),
              },
          ]}
        >
          {!list.directory && <AddButton run={() => add(address)}>{t.addMembers}</AddButton>}
        </Table>
      )}
    </Show>
  );
}

export const membersAction = (list: { address?: string }) => ({
  label: t.members,
  run: () => showMembers(list.address ?? ''),
});
