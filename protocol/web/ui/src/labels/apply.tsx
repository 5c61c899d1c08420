// Adding labels to conversations, and removing them.
import { useState } from 'preact/hooks';
import { fold } from '../core/format';
import { mailboxById, may } from '../core/mailboxes';
import type { ConversationAction } from '../core/parts';
import { ask, Dialog, Form, fail, Icon, TextField } from '../kit';
import { idsOf } from '../mail/actions';
import { inTurn, type Patch, patchEmails } from '../mail/changes';
import type { Target } from '../mail/selection';
import { labelIcon } from './Chips';
import { keywordPath } from './keywords';
import { labels } from './labels';
import { byName, labelsOf, nextColor, saveLabel } from './store';
import { t } from './words';

/** Whether each keyword is to be set or cleared. Other keywords stay as they are. */
type Choices = Map<string, boolean>;

export const labelAction: ConversationAction = {
  icon: labelIcon,
  label: () => t.labelAs,
  keys: ['l'],
  offered: ({ view }) => may(mailboxById(view.mailboxId), 'maySetKeywords'),
  run: chooseLabels,
};

async function chooseLabels(target: Target) {
  const choices = await ask<Choices>(close => <LabelPicker target={target} close={close} />);
  if (!choices?.size) return;
  const patch: Patch = Object.fromEntries([...choices].map(([keyword, on]) => [keywordPath(keyword), on || null]));
  inTurn(async () => patchEmails(await idsOf(target, emails => emails), () => patch, t.changed));
}

/** Whether the conversations have a keyword. Undefined if only some have it, or if that is unknown. */
function stateOf({ conversations, allBut }: Target, keyword: string): boolean | undefined {
  const count = conversations.filter(({ emails }) => emails.some(email => email.keywords[keyword] === true)).length;
  return allBut || (count > 0 && count < conversations.length) ? undefined : count > 0;
}

function LabelPicker({ target, close }: { target: Target; close: (choices?: Choices) => void }) {
  const [text, setText] = useState('');
  const [choices, setChoices] = useState<Choices>(new Map());
  const name = text.trim().normalize();
  const present = labelsOf(target.conversations.flatMap(conversation => conversation.emails));
  const found = [...new Set([...labels.value, ...present])].filter(label => fold(label.name).includes(fold(name)));
  const choose = (keyword: string, on: boolean) => setChoices(before => new Map(before).set(keyword, on));
  const create = () => saveLabel(undefined, name, nextColor());

  async function createAndChoose() {
    choose(await create(), true);
    setText('');
  }

  // With only a name typed, Enter applies the best match, or else a new label.
  async function apply() {
    if (!name || found.some(label => choices.has(label.keyword))) return close(choices);
    close(new Map(choices).set((byName(name) ?? found[0])?.keyword ?? (await create()), true));
  }

  return (
    <Dialog title={t.labelAs} onClose={close}>
      <Form action={t.apply} onSubmit={apply} onCancel={close}>
        <TextField
          label={t.find}
          placeholder={t.find}
          hideLabel
          autocomplete="off"
          maxLength={100}
          value={text}
          onValue={setText}
        />
        <div class="label-choices">
          {found.map(({ keyword, name, color }) => {
            const state = choices.get(keyword) ?? stateOf(target, keyword);
            return (
              <label key={keyword} class="checkbox">
                <input
                  type="checkbox"
                  checked={!!state}
                  indeterminate={state === undefined}
                  onChange={() => choose(keyword, !state)}
                />
                <span class="badge clip label-chip" data-color={color}>
                  {name}
                </span>
              </label>
            );
          })}
          {name && !byName(name) && (
            <button type="button" class="menu-item" onClick={() => createAndChoose().catch(fail)}>
              <Icon name="plus" />
              {t.createNamed(name)}
            </button>
          )}
        </div>
      </Form>
    </Dialog>
  );
}
