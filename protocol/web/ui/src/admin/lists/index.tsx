// Import and export of accounts and aliases.
import { useRef, useState } from 'preact/hooks';
import { ActionButton, Button, fail, read, Section, Select, terms, useRead, type AdminScreen } from '../kit';
import { download, encoded, separator } from './files';
import { Import, type Chosen, type Noun } from './Import';
import { t } from './words';

export const lists: AdminScreen = { id: 'lists', icon: { path: 'M8 20V5M4 9l4-4 4 4M16 4v15M12 15l4 4 4-4' }, title: () => t.title, View: Lists, forDomains: true };

function Lists() {
  const [chosen, setChosen] = useState<Chosen>();
  const domains = (useRead('domain.list').value ?? []).map(({ name }): [string, string] => [name, name]);
  if (chosen) return <Import {...chosen} domains={domains} onClose={() => setChosen(undefined)} />;
  return (
    <>
      <Section title={t.importAccounts} hint={t.accountsHint}><Chooser noun="account" label={t.chooseAccounts} onChosen={setChosen} /></Section>
      <Section title={t.importAliases} hint={t.aliasesHint}><Chooser noun="alias" label={t.chooseAliases} onChosen={setChosen} /></Section>
      <Export domains={domains} />
    </>
  );
}

function Chooser({ noun, label, onChosen }: { noun: Noun; label: string; onChosen: (chosen: Chosen) => void }) {
  const input = useRef<HTMLInputElement>(null);
  function take() {
    const file = input.current!.files?.[0];
    if (file) encoded(file).then(bytes => onChosen({ noun, name: file.name, file: bytes }), fail);
    input.current!.value = '';
  }
  return (
    <div class="row">
      <Button onClick={() => input.current!.click()}>{label}</Button>
      <input ref={input} name={noun} type="file" hidden onChange={take} />
    </div>
  );
}

function Export({ domains }: { domains: [string, string][] }) {
  const [domain, setDomain] = useState('');
  const save = async (noun: Noun, name: string) => download(name, (await read(`${noun}.export`, { domain, separator: separator() })).csv);
  return (
    <Section title={t.export} hint={t.exportHint}>
      {domains.length > 1 && <div class="row"><Select label={terms.domain} value={domain} onValue={setDomain} options={[['', terms.all], ...domains]} /></div>}
      <div class="row wrap">
        <ActionButton run={() => save('account', 'accounts.csv')}>{t.exportAccounts}</ActionButton>
        <ActionButton run={() => save('alias', 'aliases.csv')}>{t.exportAliases}</ActionButton>
      </div>
    </Section>
  );
}
