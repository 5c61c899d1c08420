import type { DKIMKeys } from '../api.gen';
import { ActionButton, Badge, change, confirm, confirmRemoval, labelFor, Noted, orNone, Section, Show, Table, terms, translate, useRead, when } from '../kit';
import { t } from './words';

const State = ({ pair }: { pair: DKIMKeys }) => (
  <Noted note={translate(pair.trouble_message, pair.trouble) || (pair.until && `${t.keepUntil} ${when(pair.until)}`)}>
    <Badge tone={pair.trouble ? 'bad' : pair.state === 'signs' ? 'good' : undefined}>{labelFor(t, pair.state)}</Badge>
  </Noted>
);

export function Keys({ domain }: { domain: string }) {
  const activate = async () => (await confirm({ title: `${t.activate}?`, text: t.activateHint, action: t.activate })) && change('dkim.activate', { domain });
  const remove = (keys: string) => confirmRemoval(keys, t.keyRemoval, () => change('dkim.remove', { domain, keys }));
  return (
    <Section title={t.keys} hint={t.keysHint}>
      <Show of={orNone(useRead('dkim.show', { domain }))}>{pairs => (
        <>
          <Table rows={pairs} id={p => p.keys} empty={t.noKeys} actions={p => [{ label: terms.remove, danger: true, run: () => remove(p.keys) }]}
            columns={[[terms.name, p => p.keys], [terms.state, p => <State pair={p} />], [t.made, p => when(p.made)]]} />
          {pairs.some(p => p.state === 'waits')
            ? <ActionButton run={activate}>{t.activate}</ActionButton>
            : <ActionButton run={() => (pairs.length ? change('dkim.rotate', { domain, wait: true }) : change('dkim.create', { domain }))}>{t.makeKeys}</ActionButton>}
        </>
      )}</Show>
    </Section>
  );
}
