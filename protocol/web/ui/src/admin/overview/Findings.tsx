// What is wrong, and what a new site should do next.
import { href } from '../../core/router';
import type { HealthFinding, HealthReport } from '../api.gen';
import { Badge, Icon, labelFor, ofAll, type AdminScreen } from '../kit';
import { labels } from '../settings/labels';
import { placeOf } from './fixes';
import { said, tones } from './report';
import { t } from './words';

/** Problems are all shown. Of advice only the first is, and only when nothing is wrong. */
export function Findings({ report, screens }: { report: HealthReport; screens: AdminScreen[] }) {
  const all = report.findings ?? [];
  const problems = all.filter(finding => finding.severity !== 'advice').length;
  const [shown, rest] = [all.slice(0, problems || 1), all.slice(problems || 1)];
  const list = (findings: HealthFinding[]) => <ul>{findings.map(finding => <Item finding={finding} report={report} screens={screens} />)}</ul>;
  if (!shown.length) return null;
  return (
    <section class="findings" aria-label={t.toDo}>
      {list(shown)}
      {rest.length > 0 && <details><summary>{(problems ? t.nextSteps : t.moreSteps)(rest.length)}</summary>{list(rest)}</details>}
    </section>
  );
}

function Item({ finding: { code, subject = '', severity, problem, remedy }, report, screens }: { finding: HealthFinding; report: HealthReport; screens: AdminScreen[] }) {
  // A name or an address keeps its small first letter.
  const sentence = (text: string) => text.replace(/^\p{L}+(?= )/u, word => (report.nodes?.some(node => node.name === word) ? word : word[0].toUpperCase() + word.slice(1)));
  return (
    <li class={`site-card tone-${tones[severity] ?? 'none'}`} data-code={code}>
      <div>
        <p><Badge tone={tones[severity]}>{labelFor(t, severity)}</Badge> <strong>{sentence(said(problem))}</strong></p>
        <p>{sentence(said(remedy)).split('`').map((part, i) => (i % 2 ? <code translate={false}>{part}</code> : part))}</p>
      </div>
      <Fix place={placeOf(code, subject)} screens={screens} />
    </li>
  );
}

function Fix({ place, screens }: { place: string[]; screens: AdminScreen[] }) {
  const [id, item] = place;
  const screen = screens.find(screen => screen.id === id && (screen.forDomains || ofAll()));
  if (!screen) return null;
  const title = id === 'overview' ? labelFor(t, item) : (id === 'settings' && labels[item]) || screen.title();
  return <a class="button" href={href(...place)}>{title}<Icon name="right" /></a>;
}
