// Shares a calendar with people, groups or the whole domain.
import { useState } from 'preact/hooks';
import { visible } from '../core/format';
import { get, set } from '../core/jmap';
import { Avatar, ask, Dialog, Form, IconButton, Pending, Select, TextField, toast, useLoad } from '../kit';
import { withPassword } from '../security/withPassword';
import { findPrincipals } from './availability';
import { ownAddresses, refresh } from './store';
import type { Calendar, Principal, Rights } from './types';
import { t as general, sharing as t } from './words';

const levels = ['freeBusy', 'read', 'write'] as const;
type Level = (typeof levels)[number];

const maxFound = 6;

const levelOf = (rights: Rights): Level => (rights.mayWriteAll ? 'write' : rights.mayReadItems ? 'read' : 'freeBusy');

function rightsOf(level: Level): Rights {
  const write = level === 'write';
  return {
    ...{ mayReadFreeBusy: true, mayReadItems: level !== 'freeBusy', mayShare: false, mayDelete: false },
    ...{ mayWriteAll: write, mayWriteOwn: write, mayUpdatePrivate: write, mayRSVP: write },
  };
}

interface Share {
  principal: Principal;
  level: Level;
}

const nameOf = (one: Principal) =>
  one['quorumail:domain'] ? t.everyoneAt(one.name) : visible(one.name || one.email || one.id);

export const shareCalendar = (calendar: Calendar) => ask(close => <ShareDialog calendar={calendar} close={close} />);

async function loadShares({ shareWith }: Calendar): Promise<Share[]> {
  const entries = Object.entries(shareWith ?? {});
  const known = entries.length ? await get<Principal>('Principal', { ids: entries.map(([id]) => id) }) : [];
  return entries.map(([id, rights]) => ({
    principal: known.find(one => one.id === id) ?? { id, type: 'individual', name: t.unknown, email: null },
    level: levelOf(rights),
  }));
}

function ShareDialog({ calendar, close }: { calendar: Calendar; close: () => void }) {
  const loaded = useLoad(() => loadShares(calendar));
  return (
    <Dialog title={t.title(calendar.name)} onClose={close}>
      {loaded.value ? <Shares id={calendar.id} initial={loaded.value} close={close} /> : <Pending of={loaded} />}
    </Dialog>
  );
}

function Shares({ id, initial, close }: { id: string; initial: Share[]; close: () => void }) {
  const [shares, setShares] = useState(initial);
  async function save() {
    const shareWith = Object.fromEntries(shares.map(({ principal, level }) => [principal.id, rightsOf(level)]));
    await withPassword(() => set('Calendar', { update: { [id]: { shareWith } } })).finally(refresh);
    close();
    toast(t.saved);
  }
  const options = levels.map((level): [Level, string] => [level, t[level]]);
  return (
    <Form onSubmit={save} onCancel={close}>
      <Search
        except={shares.map(({ principal }) => principal.id)}
        add={principal => setShares([...shares, { principal, level: 'read' }])}
      />
      <ul class="items cal-shares">
        {shares.map(share => {
          const name = nameOf(share.principal);
          const setLevel = (level: Level) =>
            setShares(shares.map(other => (other === share ? { ...share, level } : other)));
          return (
            <li key={share.principal.id}>
              <Person principal={share.principal} />
              <Select hideLabel label={t.access(name)} value={share.level} onValue={setLevel} options={options} />
              <IconButton
                icon="close"
                label={general.removeIt(name)}
                onClick={() => setShares(shares.filter(other => other !== share))}
              />
            </li>
          );
        })}
      </ul>
      <p class="muted">{shares.length ? t.privateStays : t.notShared}</p>
    </Form>
  );
}

const Person = ({ principal }: { principal: Principal }) => (
  <span class="grow cal-person">
    <span class="clip">{nameOf(principal)}</span>
    <small class="clip muted">{principal.email}</small>
  </span>
);

/** While the field is empty, it offers the domain. */
function Search({ except, add }: { except: string[]; add: (principal: Principal) => void }) {
  const [text, setText] = useState('');
  const filter = text.trim() ? { text: text.trim() } : { type: 'other' };
  const loaded = useLoad(() => findPrincipals(filter, maxFound + except.length + 1), [text.trim()]);
  const found = (loaded.value ?? [])
    .filter(one => /^(individual|group)$/.test(one.type) || one['quorumail:domain'])
    .filter(({ id, email }) => !except.includes(id) && !ownAddresses.value.includes(email ?? ''))
    .slice(0, maxFound);
  function pick(principal: Principal) {
    add(principal);
    setText('');
  }
  function onKeyDown(event: KeyboardEvent) {
    if (event.key !== 'Enter' || !text) return;
    event.preventDefault();
    (event.currentTarget as Element).closest('.cal-search')?.querySelector('button')?.focus();
  }
  return (
    <div class="cal-search">
      <TextField label={t.search} autocomplete="off" value={text} onValue={setText} onKeyDown={onKeyDown} />
      {found.map(principal => (
        <button
          key={principal.id}
          type="button"
          class="menu-item"
          aria-label={t.add(`${nameOf(principal)} ${principal.email ?? ''}`)}
          onClick={() => pick(principal)}
        >
          <Avatar address={{ name: principal.name, email: principal.email ?? principal.name }} />
          <Person principal={principal} />
        </button>
      ))}
    </div>
  );
}
