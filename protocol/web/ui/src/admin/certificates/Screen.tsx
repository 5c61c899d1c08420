// The certificate that clients and other servers see, for each node and each name.
import { href } from '../../core/router';
import type { CertifiedName, CoveredName, HealthNode, HealthVitals } from '../api.gen';
import { type AdminScreen, Badge, Noted, Section, Show, Table, terms, translate, useRead, when } from '../kit';
import { servesClients } from '../nodes/roles';
import { Problems } from '../overview/Problems';
import { ACME } from './ACME';
import { NodeCertificates } from './Certificates';
import { Upload } from './Upload';
import { t, tls } from './words';

export const certificatesScreen: AdminScreen = {
  id: 'certificates',
  icon: 'lock',
  title: () => tls.title,
  View: Certificates,
};

/** The sections show the other findings of this topic in their own way. */
const findings = ['certificate.ending', 'certificate.mta-sts', 'certificate.revoke'];

function Certificates() {
  const health = useRead('health', {}, 3);
  const acme = useRead('certificate.show', {}, 3);
  const coverage = useRead('certificate.coverage', {}, 3);
  return (
    <>
      <Problems report={health.value} about={({ code }) => findings.includes(code)} />
      <Section title={tls.nodes} hint={tls.nodesHint}>
        <Show of={health}>{({ nodes }) => <Nodes nodes={(nodes ?? []).filter(servesClients)} />}</Show>
      </Section>
      <Section title={tls.acme} hint={tls.acmeHint}>
        <Show of={acme}>{state => <ACME state={state} />}</Show>
      </Section>
      <Section title={tls.own} hint={tls.ownHint}>
        <Show of={coverage}>{({ uploaded }) => <Upload uploaded={uploaded} />}</Show>
      </Section>
      <Section title={tls.names} hint={tls.namesHint}>
        <Show of={coverage}>{({ names }) => <Names names={names} ordered={acme.value?.names ?? []} />}</Show>
        <p>
          <a href={href('settings', 'tls.client_names')}>{tls.changeNames}</a>
        </p>
      </Section>
      <NodeCertificates />
    </>
  );
}

function source({ own_certificate, acme_certificate, uploaded_certificate }: HealthVitals) {
  if (own_certificate)
    return (
      <Noted note={tls.clientsWarn}>
        <Badge tone="warning">{tls.cluster}</Badge>
      </Noted>
    );
  return <Badge tone="good">{uploaded_certificate ? tls.uploaded : acme_certificate ? 'ACME' : tls.files}</Badge>;
}

const Nodes = ({ nodes }: { nodes: HealthNode[] }) => (
  <Table
    rows={nodes}
    empty={terms.none}
    columns={[
      [tls.node, node => node.name],
      [tls.source, ({ vitals }) => (vitals?.certificate_until ? source(vitals) : t.unknown)],
      [tls.until, ({ vitals }) => when(vitals?.certificate_until)],
    ]}
  />
);

function Names({ names, ordered }: { names: CoveredName[] | null; ordered: CertifiedName[] }) {
  function state({ name, needed, covered }: CoveredName) {
    const { trouble, trouble_message, next_try } = ordered.find(other => other.name === name) ?? {};
    return (
      <Noted note={trouble && `${translate(trouble_message, trouble)}. ${next_try ? tls.nextTry(when(next_try)) : ''}`}>
        <Badge tone={covered ? 'good' : needed ? 'warning' : undefined}>{covered ? tls.covered : tls.notCovered}</Badge>
      </Noted>
    );
  }
  return (
    <Table
      rows={names}
      empty={terms.none}
      columns={[
        [terms.name, ({ name, needed }) => <Noted note={needed ? tls.required : tls.optional}>{name}</Noted>],
        [terms.state, state],
      ]}
    />
  );
}
