// The members of a mailing list that the user owns.
import { useState } from 'preact/hooks';
import { call, JmapError } from '../core/jmap';
import { language } from '../core/preferences';
import { common } from '../core/words';
import { Button, Form, fail, Pending, Section, TextArea, TextField, toast, useLoad } from '../kit';
import { t } from './words';

interface Member {
  address: string;
  status: 'subscribed' | 'unsubscribed' | 'disabled' | 'group';
  direct: boolean;
}

interface Found {
  list: Member[];
  total: number;
  mayChange: boolean;
  mayAddExternal: boolean;
}

function translate(error: unknown): never {
  const type = error instanceof JmapError && error.type;
  if (type === 'invalidAddresses') throw new Error((error as Error).message); // the server has translated it
  throw type === 'forbidden' || type === 'invalidArguments' || type === 'tooLarge' ? new Error(t[type]) : error;
}

interface Props {
  address: string;
  /** The owner's own subscription, which is also among the members. */
  ownStatus?: string;
  onChange: () => void;
}

export function Members({ address, ownStatus, onChange }: Props) {
  const [search, setSearch] = useState('');
  const [added, setAdded] = useState('');
  const loaded = useLoad(() => call<Found>('MailingList/members', { address, search }), [search, ownStatus]);
  if (!loaded.value) return <Pending of={loaded} />;
  const { list, total, mayChange, mayAddExternal } = loaded.value;

  async function change(what: { addText?: string; language?: string; remove?: string[]; resume?: string[] }) {
    await call('MailingList/changeMembers', { address, ...what }).catch(translate);
    toast(common.saved);
    loaded.reload();
    onChange();
  }
  async function add() {
    await change({ addText: added, language: language.value });
    setAdded('');
  }
  return (
    <Section title={t.membersOf(address)} hint={mayChange ? undefined : t.fromDirectory}>
      {mayChange && (
        <Form action={common.add} onSubmit={add}>
          <TextArea
            rows={2}
            label={t.add}
            hint={mayAddExternal ? t.addExternalHint : t.addHint}
            inputMode="email"
            autocapitalize="none"
            required
            value={added}
            onValue={setAdded}
          />
        </Form>
      )}
      <TextField label={t.search} type="search" autocapitalize="none" value={search} onValue={setSearch} />
      <ul class="items" hidden={!list.length}>
        {list.map(member => (
          <li key={member.address} class="security-item">
            <div class="grow">
              <div>{member.address}</div>
              <small class="muted">{member.direct ? t[member.status] : `${t[member.status]} · ${t.indirect}`}</small>
            </div>
            {(member.status === 'unsubscribed' || member.status === 'disabled') && (
              <Button
                aria-label={`${t.resume}: ${member.address}`}
                onClick={() => change({ resume: [member.address] }).catch(fail)}
              >
                {t.resume}
              </Button>
            )}
            {mayChange && member.direct && (
              <Button
                aria-label={`${t.remove}: ${member.address}`}
                onClick={() => change({ remove: [member.address] }).catch(fail)}
              >
                {t.remove}
              </Button>
            )}
          </li>
        ))}
      </ul>
      {total > list.length && <p class="muted">{t.more(total - list.length)}</p>}
    </Section>
  );
}
