// The first screen: is all well, and what is to be done?
import './overview.css';
import type { ComponentChildren } from 'preact';
import { locale } from '../../core/format';
import { ActionButton, callOnce, Copyable, explain, Icon, ofAll, Pending, toast, type AdminScreen, type ApiError } from '../kit';
import { NodeCertificates } from '../certificates/Certificates';
import { Alerts } from './Alerts';
import { Backups, Certificates, DNS, Queues } from './cards';
import { Drill } from './Drill';
import { Findings } from './Findings';
import { Machines } from './Machines';
import { said, shownSeverity, tones, useReport } from './report';
import { t } from './words';

/** `screens` returns the screens that findings can link to. */
export const overview = (screens: () => AdminScreen[]): AdminScreen => ({
  id: 'overview', icon: { path: 'M3 12h4l3-7 4 14 3-7h4' }, title: () => t.title, View: () => <Overview screens={screens()} />, forDomains: true, key: 'o',
});

const checkPatienceMs = 40_000;

function Overview({ screens }: { screens: AdminScreen[] }) {
  const { report, error } = useReport();
  // What was true before the outage is not shown: it would say that all is well.
  if (error) return <Outage error={error} />;
  if (!report) return <Pending />;
  // If the administrator's role is narrowed to domains while this page is open, the report has no nodes.
  const nodes = report.nodes ?? [];
  return (
    <>
      <Verdict severity={shownSeverity(report.verdict)} sentence={said(report.verdict.sentence)} note={t.asOf(new Date(report.at).toLocaleTimeString(locale.value))}>
        {ofAll() && <ActionButton run={() => callOnce('health', { thorough: true }, checkPatienceMs).then(() => toast(t.checked))}>{t.checkNow}</ActionButton>}
      </Verdict>
      <Findings report={report} screens={screens} />
      {nodes.length > 0 && <Machines nodes={nodes} />}
      {ofAll() && <div class="columns"><Queues report={report} /><Backups report={report} /><Certificates report={report} /></div>}
      <div class="columns"><DNS report={report} />{ofAll() && <Alerts />}{ofAll() && <Drill report={report} />}</div>
      {ofAll() && <NodeCertificates />}
    </>
  );
}

const Verdict = ({ severity, sentence, note, children }: { severity: string; sentence: string; note: string; children?: ComponentChildren }) => (
  <div class={`site-verdict tone-${tones[severity]}`}>
    <Icon name={severity === 'ok' ? 'check' : 'junk'} />
    <div><strong role={severity === 'critical' ? 'alert' : 'status'}>{sentence}</strong><p>{note}</p></div>
    {children}
  </div>
);

/** A node without a majority closes its port, so that browsers turn to another. From here that looks the same as its death. */
function Outage({ error }: { error: ApiError }) {
  if (![0, 502, 503, 504].includes(error.status)) return <p class="notice error" role="alert">{explain(error)}</p>;
  return (
    <>
      <Verdict severity="critical" sentence={t.noAnswer} note={ofAll() ? t.meanwhile : t.tellSite} />
      {ofAll() && (
        <div class="site-card">
          <p>{t.whereToLook}</p><Copyable text="quorumail status" />
          <p>{t.orBrowser}</p><Copyable text="http://localhost:7402/status" />
        </div>
      )}
    </>
  );
}
