// What other mail providers report about the site's domains.
import { number } from '../../core/format';
import { href } from '../../core/router';
import { common } from '../../core/words';
import type { ReportsSource, ReportsSummary } from '../api.gen';
import { type AdminScreen, Badge, Noted, ofAll, Section, Select, Show, Table, terms, useFields, useRead } from '../kit';
import { SettingList } from '../settings/SettingForm';
import { t, tlsAdvice } from './words';

export const reportsScreen: AdminScreen = {
  id: 'reports',
  icon: 'drafts',
  title: () => t.title,
  View: Reports,
  forDomains: true,
};

function Reports() {
  const [{ days, domain }, field] = useFields({ days: '7', domain: '' });
  const domains = useRead('domain.list').value?.map(({ name }) => name) ?? [];
  const reports = useRead('reports', { days: Number(days), domain });
  // A report can be about a subdomain.
  const hosted = (name: string) => domains.find(own => own === name) ?? domains.find(own => name.endsWith(`.${own}`));
  return (
    <>
      <div class="row wrap tools">
        <Select
          label={t.period}
          options={[7, 30, 90].map((n): [string, string] => [String(n), t.days(n)])}
          {...field('days')}
        />
        {domains.length > 1 && (
          <Select
            label={terms.domain}
            options={[['', t.allDomains], ...domains.map((name): [string, string] => [name, name])]}
            {...field('domain')}
          />
        )}
      </div>
      <Show of={reports}>
        {({ domains: summaries, warning }) => (
          <>
            {warning && <p class="notice warning">{t.incomplete}</p>}
            {!summaries?.length && (
              <div class="section stack">
                <p class="notice" role="status">
                  {t.empty}
                </p>
                <a class="button" href={href('domains')}>
                  {t.checkDNS}
                </a>
              </div>
            )}
            {summaries?.map(s =>
              s.kind === 'tls' ? (
                <TLS key={`tls ${s.domain}`} summary={s} domain={hosted(s.domain)} />
              ) : (
                <DMARC key={s.domain} summary={s} domain={hosted(s.domain)} />
              ),
            )}
          </>
        )}
      </Show>
      {ofAll() && (
        <Section title={common.settings}>
          <SettingList names={['reports.addresses', 'reports.send']} />
        </Section>
      )}
    </>
  );
}

interface Props {
  summary: ReportsSummary;
  /** The site's domain that the reports belong to. */
  domain?: string;
}

const reporters = ({ reports, reporters }: ReportsSummary) =>
  t.reporters(
    reports,
    (reporters ?? [])
      .slice(0, 10)
      .map(r => r.name)
      .join(', '),
  );

const Rate = ({ summary: { passed, failed }, children }: { summary: ReportsSummary; children: string }) => (
  <p>
    <Badge tone={failed ? 'warning' : 'good'}>{Math.floor((100 * passed) / (passed + failed || 1))}%</Badge> {children}
  </p>
);

const CheckDNS = ({ domain }: { domain?: string }) => (
  <a class="button" href={domain ? href('domains', domain) : href('domains')}>
    {t.checkDNS}
  </a>
);

function dmarcAdvice({ passed, failed }: ReportsSource, ours: boolean): string {
  if (!failed) return t.nothing;
  if (ours) return t.oursFails;
  return passed ? t.someFail : t.allFail;
}

function DMARC({ summary, domain }: Props) {
  const { passed, failed, stopped, sources } = summary;
  const plan = useRead('dns.records', { domain: domain ?? summary.domain }).value?.[0];
  const ownAddresses =
    plan?.records?.filter(record => record.purpose === 'node').flatMap(record => record.values ?? []) ?? [];
  const ours = (source: ReportsSource) => ownAddresses.includes(source.name);
  return (
    <Section title={t.dmarc(summary.domain)} hint={reporters(summary)}>
      <Rate summary={summary}>{`${t.dmarcSummary(passed, passed + failed)} ${stopped ? t.stopped(stopped) : ''}`}</Rate>
      <Table
        rows={sources}
        empty={terms.none}
        columns={[
          [t.source, source => <Noted note={ours(source) && t.ours}>{source.name}</Noted>],
          [t.passed, source => number(source.passed)],
          [t.failed, source => number(source.failed)],
          [t.advice, source => dmarcAdvice(source, ours(source))],
        ]}
      />
      {failed > 0 && <CheckDNS domain={domain} />}
    </Section>
  );
}

const TLS = ({ summary, domain }: Props) => (
  <Section title={t.tls(summary.domain)} hint={reporters(summary)}>
    <Rate summary={summary}>{t.tlsSummary(summary.passed, summary.passed + summary.failed)}</Rate>
    {!!summary.sources?.length && (
      <Table
        rows={summary.sources}
        empty={terms.none}
        columns={[
          [t.server, source => <Noted note={source.problem}>{source.name || '–'}</Noted>],
          [t.failed, source => number(source.failed)],
          [
            t.advice,
            ({ problem = '' }) => tlsAdvice[Object.hasOwn(tlsAdvice, problem) ? problem : 'validation-failure'],
          ],
        ]}
      />
    )}
    {summary.failed > 0 && (
      <div class="row wrap">
        {ofAll() && (
          <a class="button" href={href('certificates')}>
            {t.checkCertificates}
          </a>
        )}
        <CheckDNS domain={domain} />
      </div>
    )}
  </Section>
);
