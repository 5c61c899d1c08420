// The rows of a message's details that say how it arrived.
import type { ComponentChildren } from 'preact';
import type { AuthResult, Check } from './check';
import { Explanation, Quoted } from './Warnings';
import { t } from './words';

const Row = ({ name, children }: { name: string; children: ComponentChildren }) => (
  <>
    <dt>{name}</dt>
    <dd>{children}</dd>
  </>
);

/** RFC 8601 §2.7 has more results, which a reader need not tell apart. */
const verdicts: Record<string, 'pass' | 'fail' | 'none'> = {
  pass: 'pass',
  fail: 'fail',
  softfail: 'fail',
  none: 'none',
};

function Results({ name, results }: { name: string; results: (AuthResult | undefined)[] }) {
  return (
    <Row name={name}>
      {results.map(result => (
        <div key={result}>
          {result ? t[verdicts[result.value] ?? 'unclear'] : t.notChecked}{' '}
          {result?.domain && <Quoted text={result.domain} />}
        </div>
      ))}
    </Row>
  );
}

export function Authentication({ check }: { check: Check }) {
  const { route, tls, spf, dkim, dmarc } = check.arrival;
  const notes = check.warnings.filter(({ level }) => level === 'note');
  return (
    <>
      <Row name={t.origin}>{t[route]}</Row>
      {route === 'received' && (
        <>
          <Results name="SPF" results={[spf]} />
          <Results name="DKIM" results={dkim ?? [undefined]} />
          <Results name="DMARC" results={[dmarc]} />
        </>
      )}
      {(route === 'received' || route === 'submitted') && (
        <Row name="TLS">{tls ? t.encrypted(tls.replace('TLS', 'TLS ')) : t.unencrypted}</Row>
      )}
      {notes.map(note => (
        <Row key={note.kind} name={t.note}>
          <Explanation warning={note} />
        </Row>
      ))}
    </>
  );
}
