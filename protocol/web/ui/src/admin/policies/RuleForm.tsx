import type { Rule, RuleCondition } from '../api.gen';
import { askForm, Button, change, changed, IconButton, Select, terms, TextField, verbatim } from '../kit';
import { actions, directions, fields, t } from './words';

const maxConditions = 8;
const blank: RuleCondition = { field: 'sender', pattern: '' };
const addresses = 'an@example.org · example.org · *.example.org';
const examples: Record<string, string> = { client: '192.0.2.7 · 192.0.2.0/24', sender: addresses, recipient: addresses, from: addresses };

/** As JoinConditions of queue/filter writes them. */
function joined(conditions: RuleCondition[]): RuleCondition {
  const clean = conditions.map(c => ({ field: c.field, header: c.field === 'header' ? c.header : '', pattern: c.pattern.trim().replace(/\s+/g, ' ') }));
  if (clean.length === 1) return clean[0];
  return { field: 'all', header: '', pattern: clean.map(c => `${c.field}${c.header && `:${c.header}`} ${c.pattern}`).join('  and ') };
}

function Conditions({ value, onValue }: { value: RuleCondition[]; onValue: (conditions: RuleCondition[]) => void }) {
  const part = (i: number, name: keyof RuleCondition) => ({ value: value[i][name] ?? '', onValue: (to: string) => onValue(value.with(i, { ...value[i], [name]: to })) });
  return (
    <fieldset class="card stack">
      <legend>{t.conditions}</legend>
      {value.map(({ field }, i) => (
        <div class="row condition">
          <div class="columns grow">
            <Select label={t.looksAt} options={Object.entries(fields)} {...part(i, 'field')} />
            {field === 'header' && <TextField label={t.header} required pattern="\S+" {...verbatim} {...part(i, 'header')} />}
            <TextField label={t.pattern} hint={examples[field] ?? t.wordsHint} required {...verbatim} {...part(i, 'pattern')} />
          </div>
          {value.length > 1 && <IconButton icon="close" label={t.removeCondition} onClick={() => onValue(value.toSpliced(i, 1))} />}
        </div>
      ))}
      {value.length < maxConditions && <Button kind="quiet" icon="plus" onClick={() => onValue([...value, blank])}>{t.addCondition}</Button>}
    </fieldset>
  );
}

export function editRule(rule?: Rule) {
  const { id = '', action = 'block', direction = 'both', reply = '', note = '', position = '' } = rule ?? {};
  const initial = { id, action, direction: direction || 'both', reply, note, position: String(position), conditions: rule?.conditions ?? [blank] };
  return askForm({
    title: rule ? `${t.rule} ${id}` : t.addRule,
    wide: true,
    initial,
    fields: (field, values) => (
      <>
        <Conditions {...field('conditions')} />
        <div class="columns">
          <Select label={t.action} hint={values.action === 'allow-attachments' ? t.exemptionHint : undefined} options={Object.entries(actions)} {...field('action')} />
          <Select label={t.direction} options={Object.entries(directions)} {...field('direction')} />
          {['block', 'defer'].includes(values.action) && <TextField label={t.reply} hint={t.replyHint} {...field('reply')} />}
          {!rule && <TextField label={terms.name} hint={t.idHint} {...verbatim} {...field('id')} />}
          <TextField label={t.position} hint={t.positionHint} type="number" min={0} max={2 ** 32 - 1} {...field('position')} />
          <TextField label={t.note} {...field('note')} />
        </div>
      </>
    ),
    submit(values) {
      const { conditions, position, ...rest } = rule ? changed(initial, values) : values;
      return change(rule ? 'policy.set' : 'policy.add', { id, ...rest, ...(conditions && joined(conditions)), position: position ? Number(position) : undefined });
    },
  });
}
