// A row for each node, and the map of who reaches whom.
import { number } from '../../core/format';
import type { HealthNode } from '../api.gen';
import { Badge, Noted, Table, terms, type Tone } from '../kit';
import { duration, roleName, roles, servesClients } from '../nodes/roles';
import { Disks } from './Disks';
import { t } from './words';

function stateOf(node: HealthNode): { tone: Tone; text: string } {
  if (node.ready) return { tone: 'good', text: t.ready };
  if (!node.reached) return { tone: 'bad', text: t.down };
  if (node.vitals?.drained) return { tone: 'warning', text: t.drained };
  return { tone: 'warning', text: node.vitals?.disk.full || node.vitals?.body_disk?.full ? t.diskFull : t.notReady };
}

/** The server's estimate of a witness's disk ends at a year. */
const year = 365 * 86400;

function roleNote({ role, recovery_point_seconds: age, vitals }: HealthNode): string {
  if (role === 'replica') return age == null ? roles.noRecoveryPoint : roles.recoveryPoint(duration(age));
  const seconds = vitals?.witness?.outage_seconds;
  return seconds == null ? '' : roles.lasts(seconds < year ? duration(seconds) : roles.overAYear);
}

export const Machines = ({ nodes }: { nodes: HealthNode[] }) => (
  <section class="site-card machines">
    <div>
      <h2>{t.machines}</h2>
      <Table rows={nodes} id={node => node.id} empty={terms.none} columns={[
        [t.machine, node => <><strong translate={false}>{node.name}</strong> {node.leads && <Badge>{t.leads}</Badge>}{!node.voter && node.role !== 'replica' && <Badge>{t.noVote}</Badge>}</>],
        [roles.role, node => <Noted note={roleNote(node)}>{roleName(node.role)}</Noted>],
        [t.state, node => <Badge tone={stateOf(node).tone}>{stateOf(node).text}</Badge>],
        [t.lag, node => node.reached && number(node.lag)],
        [t.sessions, node => node.vitals && servesClients(node) && number(node.vitals.sessions)],
        [t.disk, node => node.vitals && <Disks vitals={node.vitals} />],
        [t.version, node => node.version],
      ]} />
    </div>
    <ClusterMap nodes={nodes} />
  </section>
);

const reaches = (from: HealthNode, to: HealthNode) => from.reached && !from.vitals?.unreached?.includes(to.id);

/** The nodes stand on a circle. Dots run from the leader to those that follow it. */
function ClusterMap({ nodes }: { nodes: HealthNode[] }) {
  const radius = nodes.length > 1 ? 74 : 0;
  const placed = nodes.map((node, i) => {
    const angle = (2 * Math.PI * i) / nodes.length;
    return { ...node, x: radius * Math.sin(angle), y: -radius * Math.cos(angle) };
  });
  const links = placed.flatMap((a, i) => placed.slice(i + 1).map(b => (b.leads ? [b, a] : [a, b])));
  const [top, bottom] = [-radius - 56, Math.max(...placed.map(node => node.y)) + 58];
  return (
    <svg class="cluster-map" viewBox={`-125 ${top} 250 ${bottom - top}`} role="img" aria-label={`${t.map}: ${nodes.map(node => `${node.name} ${stateOf(node).text}`).join(', ')}`}>
      {links.map(([a, b]) => <line x1={a.x} y1={a.y} x2={b.x} y2={b.y} class={!reaches(a, b) || !reaches(b, a) ? 'broken' : a.leads ? 'flowing' : ''} />)}
      {placed.map(node => (
        <g key={node.id} class={`tone-${stateOf(node).tone}`} transform={`translate(${node.x} ${node.y})`}>
          <circle r={20} stroke-width={node.leads ? 4 : 1.5} />
          <path d={node.reached ? 'M-9-8h18v7H-9zm0 9h18v7H-9zM-5-4.5h1m-1 9h1' : 'm-7-7 14 14m0-14L-7 7'} />
          <text y={node.y < -1 ? -42 : 37} font-weight={600}>{node.name}</text>
          <text y={node.y < -1 ? -28 : 51}>{node.leads && node.ready ? t.leads : stateOf(node).text}</text>
        </g>
      ))}
    </svg>
  );
}
