// The cluster's CA, and the rotation of its key.
import type { ComponentChildren } from 'preact';
import type { NodeCertificate } from '../api.gen';
import { ActionButton, Badge, change, confirm, Facts, labelFor, Noted, Show, translate, useRead, when } from '../kit';
import { Card } from '../overview/cards';
import { t } from './words';

export function NodeCertificates() {
  const state = useRead('cluster.certificates', {}, 3);
  return (
    <Card title={t.title}>
      <Show of={state}>{({ fingerprint, rotated, step, nodes }) => <>
        <Facts of={[
          [t.fingerprint, <code title={fingerprint}>{fingerprint.slice(0, 12)}…</code>],
          [t.rotated, when(rotated) || t.never],
          ...(nodes ?? []).map((node): [string, ComponentChildren] => [node.name, <Noted note={translate(node.trouble_message, node.trouble)}>{standing(node, !!step)}</Noted>]),
        ]} />
        {step ? <p class="notice" role="status">{labelFor(t, step)}</p> : <div class="spread"><ActionButton run={rotate}>{t.rotate}</ActionButton></div>}
      </>}</Show>
    </Card>
  );
}

function standing({ current, renews }: NodeCertificate, rotating: boolean) {
  if (rotating) return current ? <Badge tone="good">{t.done}</Badge> : <Badge tone="warning">{t.waiting}</Badge>;
  return renews ? t.renews(when(renews)) : t.unknown;
}

async function rotate() {
  if (await confirm({ title: t.rotate, text: t.consequence, action: t.begin })) await change('cluster.rotate-ca');
}
