// Ends every way into a compromised account, and shows what was found.
import { describeKind } from '../../security/AccessPaths';
import { t as security } from '../../security/words';
import { ActionButton, ask, change, confirm, Dialog, Section, Table, terms } from '../kit';
import { t } from './words';

interface Secured {
  ended: { kind: string; name?: string; to?: string[] }[];
  suspended: boolean;
  directory?: string;
}

function kindTitle(kind: string) {
  const logins: Record<string, string> = {
    password: t.password, app_password: t.appPasswords, session: t.sessions, token: security.tokens,
    passkey: t.passkeys, authenticator_app: t.app, recovery_codes: security.recoveryCodes,
  };
  return logins[kind] ?? describeKind(kind)[0];
}

async function secure(address: string) {
  if (!(await confirm({ title: `${t.secure}?`, text: t.secureHint, action: t.secure, danger: true }))) return;
  const { ended, suspended, directory } = await change<Secured>('account.secure', { address });
  await ask(close => (
    <Dialog title={t.endedAccess} onClose={close}>
      <p class="notice">{directory ? t.securedInDirectory : suspended ? t.securedSuspended : t.securedLocal}</p>
      <Table rows={ended} empty={terms.none} columns={[[t.accessKind, p => kindTitle(p.kind)], [terms.name, p => p.name], [t.recipients, p => p.to?.join(', ')]]} />
    </Dialog>
  ));
}

export const SecureAccount = ({ address }: { address: string }) => (
  <Section title={t.takenOver} hint={t.secureHint}>
    <ActionButton run={() => secure(address)}>{t.secure}</ActionButton>
  </Section>
);
