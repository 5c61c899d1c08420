// Offers to pin the certificates that a directory's settings reject.
import type { DirectoryCertificate } from '../api.gen';
import { askForm, Facts } from '../kit';
import { askDirectory } from './api';
import { t } from './words';

type Settings = Record<string, string>;
type Untrusted = Pick<DirectoryCertificate, 'url' | 'subject' | 'issuer' | 'expires' | 'fingerprint'>;

const Certificates = ({ list }: { list: Untrusted[] }) => (
  <div class="stack">
    <p class="notice warning">{t.compare}</p>
    {list.map(c => (
      <Facts
        key={c.url}
        of={[
          [t.server, c.url],
          [t.subject, c.subject],
          [t.issuer, c.issuer],
          [t.expires, c.expires.slice(0, 10)],
          [t.fingerprint, c.fingerprint.replace(/(.{23}):/g, '$1 ')], // with spaces, so that it wraps
        ]}
      />
    ))}
  </div>
);

/** Returns the settings with the pins that the administrator confirms, or undefined if they cancel. */
export async function withPins(name: string, isNew: boolean, settings: Settings): Promise<Settings | undefined> {
  const seen = await askDirectory('directory.certificates', { name, new: isNew, settings });
  const rejected = seen.certificates?.filter(c => c.rejected) ?? [];
  if (!rejected.length) return settings;
  const fingerprint = [...(seen.keep ?? []), ...rejected.map(c => c.fingerprint)].join(',');
  return (await confirmCertificates(rejected)) && { ...settings, fingerprint };
}

/** Returns true if the administrator trusts the certificates, or undefined if they cancel. */
export const confirmCertificates = (list: Untrusted[]) =>
  askForm({
    title: t.untrusted,
    action: t.trust,
    wide: true,
    initial: {},
    fields: () => <Certificates list={list} />,
    submit: async () => true as const,
  });
