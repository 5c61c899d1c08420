// The address book's screen.
import './contacts.css';
import { useState } from 'preact/hooks';
import { compose, type Screen } from '../core/parts';
import { common } from '../core/words';
import { ask, Avatar, Button, confirm, fail, Icon, IconButton, Pending, TextField, useLoad } from '../kit';
import { CardDialog } from './CardDialog';
import { addressesOf, cards, loadCards, newCard, valuesOf, type Card } from './cards';
import { GroupBar } from './GroupBar';
import { groups } from './groups';
import { findContacts, pageSize } from './listed';
import { TransferMenu } from './TransferMenu';
import { removeCard } from './removeCard';
import { t } from './words';

export const contactsScreen: Screen = { id: 'contacts', icon: 'person', title: () => t.contacts, View };

const edit = (card: Card) => ask(close => <CardDialog card={card} close={close} />);

function View() {
  const loaded = useLoad(loadCards, [], 'ContactCard');
  const [search, setSearch] = useState('');
  const [shown, setShown] = useState(pageSize);
  const [groupId, setGroupId] = useState('');
  if (!loaded.value) return <Pending of={loaded} />;
  const group = groups.value.find(({ id }) => id === groupId);
  const found = findContacts(search).filter(({ card }) => !group || group.members?.[card.uid]);
  return (
    <>
      <div class="row contact-search">
        <div class="grow"><TextField type="search" hideLabel label={t.search} placeholder={t.search} autocomplete="off" value={search} onValue={setSearch} /></div>
        <Button kind="primary" icon="plus" onClick={() => edit(newCard())}>{t.add}</Button>
        <TransferMenu group={group} />
      </div>
      {cards.value.length > 0 && <GroupBar group={group} onChoose={setGroupId} />}
      {cards.value.length ? <p class="muted" role="status">{t.count(found.length)}</p> : <p class="empty"><Icon name="person" />{t.none}</p>}
      <ul class="items contacts">{found.slice(0, shown).map(({ card, title }) => <Row key={card.id} card={card} title={title} />)}</ul>
      {found.length > shown && <Button onClick={() => setShown(shown + pageSize)}>{t.more}</Button>}
    </>
  );
}

function Row({ card, title }: { card: Card; title: string }) {
  const [address] = addressesOf(card);
  const details = [address?.email, valuesOf(card, 'phones')[0], valuesOf(card, 'organizations')[0]].filter(detail => detail && detail !== title);
  async function remove() {
    if (!(await confirm({ title: `${t.delete(title)}?`, action: common.delete, danger: true }))) return;
    await removeCard(card);
  }
  return (
    <li>
      <Avatar address={{ name: title, email: address?.email ?? title }} />
      <button type="button" class="grow contact" title={t.edit} onClick={() => edit(card)}>
        <b class="clip">{title}</b><span class="clip muted">{details.join(' · ')}</span>
      </button>
      {address && <IconButton icon="mail" label={t.write(title)} onClick={() => compose({ mode: 'new', to: [address] })} />}
      <IconButton icon="trash" label={t.delete(title)} onClick={() => remove().catch(fail)} />
    </li>
  );
}
