// The labels in the sidebar, and the dialogs that create, edit and delete them.
import { useState } from 'preact/hooks';
import { go, href, route } from '../core/router';
import { common } from '../core/words';
import { ask, confirm, Dialog, Form, Icon, IconButton, Menu, TextField } from '../kit';
import { inTurn, reportFinal } from '../mail/changes';
import { labelIcon } from './Chips';
import { colors } from './keywords';
import { type Label, labels } from './labels';
import { deleteLabel, nextColor, saveLabel } from './store';
import { colorNames, t } from './words';

const searchFor = (name: string) => `label:"${name}"`;
const isShown = ({ name }: Label) => route.value[0] === 'search' && route.value[1] === searchFor(name);

export const LabelList = () => (
  <div class="sidebar-folders sidebar-labels">
    <div class="row folders-title">
      <span class="grow">{t.labels}</span>
      <IconButton icon="plus" label={t.create} onClick={() => edit()} />
    </div>
    <ul>
      {labels.value.map(label => (
        <li key={label.keyword} class="folder" style="--depth:0" data-color={label.color}>
          <a class="nav-link" href={href('search', searchFor(label.name))} aria-current={isShown(label) && 'page'}>
            <Icon name={labelIcon} />
            <span class="grow clip" title={label.name}>
              {label.name}
            </span>
          </a>
          <Menu
            context
            label={t.options(label.name)}
            items={[
              { icon: 'edit', label: t.edit, run: () => edit(label) },
              { icon: 'trash', label: common.delete, danger: true, run: () => remove(label) },
            ]}
          />
        </li>
      ))}
    </ul>
  </div>
);

const edit = (label?: Label) => ask(close => <LabelForm label={label} close={() => close()} />);

function LabelForm({ label, close }: { label?: Label; close: () => void }) {
  const [name, setName] = useState(label?.name ?? '');
  const [color, setColor] = useState(label?.color ?? nextColor());
  async function save() {
    const wasShown = label && isShown(label);
    const keyword = await saveLabel(label, name, color);
    const saved = labels.value.find(other => other.keyword === keyword);
    if (wasShown && saved) go('search', searchFor(saved.name));
    close();
  }
  return (
    <Dialog title={label ? t.edit : t.create} onClose={close}>
      <Form onSubmit={save} onCancel={close}>
        <TextField label={t.name} autocomplete="off" maxLength={100} value={name} onValue={setName} />
        <fieldset class="label-colors">
          <legend>{t.color}</legend>
          {colors.map(option => (
            <input
              key={option}
              type="radio"
              name="color"
              data-color={option}
              aria-label={colorNames[option]}
              title={colorNames[option]}
              checked={option === color}
              onChange={() => setColor(option)}
            />
          ))}
        </fieldset>
      </Form>
    </Dialog>
  );
}

async function remove(label: Label) {
  if (
    !(await confirm({ title: t.reallyDelete(label.name), text: t.deleteEffect, action: common.delete, danger: true }))
  )
    return;
  if (isShown(label)) go('mail', 'inbox');
  inTurn(async () => (await deleteLabel(label)) && reportFinal(t.deleted));
}
