import { common } from '../../core/words';
import type { Rule } from '../api.gen';
import { AddButton, ask, Badge, Button, change, confirmRemoval, Noted, Section, Show, Table, terms, useRead, type AdminScreen, type Column, type Tone } from '../kit';
import { Routes } from './Routes';
import { editRule } from './RuleForm';
import { Trial } from './Trial';
import { actions, directions, fields, t } from './words';

const tones: Record<string, Tone> = { block: 'bad', hold: 'warning', defer: 'warning', allow: 'good', 'allow-attachments': 'good' };

const columns = (): Column<Rule>[] => [
  [t.rule, r => <Noted note={r.note}>{r.id}</Noted>],
  [t.conditions, r => r.conditions?.map(c => <p>{c.header || fields[c.field]}: <b>{c.pattern}</b>{r.legacy && <> <Badge>{t.legacy}</Badge></>}</p>)],
  [t.action, r => (r.disabled ? <Badge>{actions[r.action]} · {t.off}</Badge> : <Badge tone={tones[r.action]}>{actions[r.action]}</Badge>)],
  [t.direction, r => directions[r.direction || 'both']],
  [t.position, r => r.position],
];

const ruleActions = (rule: Rule) => [
  { label: common.edit, run: () => editRule(rule) },
  { label: rule.disabled ? t.turnOn : t.turnOff, run: () => change('policy.set', { id: rule.id, disabled: !rule.disabled }) },
  ...(rule.legacy ? [{ label: t.wholeWords, run: () => change('policy.set', { id: rule.id, whole_words: true }) }] : []),
  { label: terms.remove, danger: true, run: () => confirmRemoval(rule.id, t.ruleRemoval, () => change('policy.remove', { id: rule.id })) },
];

const Rules = () => (
  <Section title={t.rules} hint={t.rulesHint}>
    <Show of={useRead('policy.list')}>{rules => (
      <Table rows={rules} id={r => r.id} search={r => [r.id, r.note, r.conditions?.map(c => c.pattern)].join(' ')} empty={t.noRules} columns={columns()} actions={ruleActions}>
        <Button onClick={() => ask(close => <Trial close={close} />)}>{t.trial}</Button>
        <AddButton run={editRule}>{t.addRule}</AddButton>
      </Table>
    )}</Show>
  </Section>
);

export const policiesScreen: AdminScreen = { id: 'policies', key: 'p', icon: 'filter', title: () => t.policies, View: () => <><Rules /><Routes /></> };
