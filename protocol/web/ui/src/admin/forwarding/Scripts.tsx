// An account's Sieve scripts, on the screen of the account.
import type { SieveScript } from '../api.gen';
import { ActionButton, Badge, change, confirmRemoval, may, Section, Show, Table, terms, useRead } from '../kit';
import { addScript, editScript } from './ScriptForm';
import { t } from './words';

export const Scripts = ({ account }: { account: string }) =>
  may('sieve.list') ? <ScriptTable account={account} /> : null;

function ScriptTable({ account }: { account: string }) {
  const activate = (name: string) => change('sieve.activate', { account, name });
  async function remove({ name, active }: SieveScript) {
    if (active) await activate(''); // the server does not delete the active script
    await change('sieve.remove', { account, name });
  }
  return (
    <Section title={t.scripts} hint={t.scriptsHint}>
      <Show of={useRead('sieve.list', { account })}>
        {scripts => (
          <>
            <Table
              rows={scripts}
              id={s => s.name}
              empty={t.noScripts}
              columns={[
                [terms.name, s => s.name],
                [
                  terms.state,
                  s => (
                    <>
                      <Badge tone={s.active ? 'good' : undefined}>{s.active ? t.on : t.off}</Badge>{' '}
                      {s.forwards && <Badge tone="warning">{t.forwards}</Badge>}
                    </>
                  ),
                ],
              ]}
              actions={s => [
                may('sieve.get') && { label: t.edit, run: () => editScript(account, s.name) },
                may('sieve.activate') && {
                  label: s.active ? t.turnOff : t.turnOn,
                  run: () => activate(s.active ? '' : s.name),
                },
                may('sieve.remove') && {
                  label: terms.remove,
                  danger: true,
                  run: () => confirmRemoval(s.name, t.removeDoes, () => remove(s)),
                },
              ]}
            />
            {may('sieve.put') && <ActionButton run={() => addScript(account, scripts)}>{t.add}</ActionButton>}
          </>
        )}
      </Show>
    </Section>
  );
}
