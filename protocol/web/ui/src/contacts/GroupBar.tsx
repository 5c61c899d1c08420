// Chooses the group whose members are listed, and acts on it.
import { compose } from '../core/parts';
import { common } from '../core/words';
import { ask, Button, confirm, fail, IconButton, Select } from '../kit';
import { type Card, cards, fullName, newCard } from './cards';
import { GroupDialog } from './GroupDialog';
import { groups, recipientsOf } from './groups';
import { removeCard } from './removeCard';
import { t } from './words';

export function GroupBar({ group, onChoose }: { group?: Card; onChoose: (id: string) => void }) {
  async function edit(card: Card) {
    if (await ask<boolean>(close => <GroupDialog group={card} close={close} />))
      onChoose(cards.value.find(({ uid }) => uid === card.uid)?.id ?? '');
  }

  async function remove(card: Card) {
    if (
      !(await confirm({
        title: `${t.delete(fullName(card))}?`,
        text: t.membersStay,
        action: common.delete,
        danger: true,
      }))
    )
      return;
    await removeCard(card);
  }

  const options = groups.value.map((card): [string, string] => [card.id ?? '', fullName(card)]);
  const recipients = group ? recipientsOf(group) : [];
  return (
    <div class="row contact-tools">
      {options.length > 0 && (
        <Select
          hideLabel
          label={t.group}
          value={group?.id ?? ''}
          onValue={onChoose}
          options={[['', t.everyone], ...options]}
        />
      )}
      {group ? (
        <>
          {recipients.length > 0 && (
            <IconButton
              icon="mail"
              label={t.write(fullName(group))}
              onClick={() => compose({ mode: 'new', to: recipients })}
            />
          )}
          <IconButton icon="edit" label={t.editGroup} onClick={() => edit(group)} />
          <IconButton icon="trash" label={t.deleteGroup} onClick={() => remove(group).catch(fail)} />
        </>
      ) : (
        <Button kind="quiet" icon="plus" onClick={() => edit(newCard())}>
          {t.addGroup}
        </Button>
      )}
    </div>
  );
}
