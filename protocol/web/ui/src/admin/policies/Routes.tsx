import { common } from '../../core/words';
import type { Route } from '../api.gen';
import { ActionButton, askForm, change, Checkbox, confirmRemoval, Noted, Section, Select, Show, Table, terms, TextField, useRead, verbatim } from '../kit';
import { encryptions, t, ways } from './words';

const editRoute = (all: Route[], route?: Route) => askForm({
  title: route?.domain ?? t.addRoute,
  initial: { domain: '', kind: 'smarthost', hosts: '', tls: '', user: '', text: '', split_delivery: false, ...route, password: '' },
  fields: (field, { kind, user }) => (
    <>
      {!route && <TextField label={terms.domain} hint={t.domainHint} required {...verbatim} {...field('domain')} />}
      <Select label={t.way} options={Object.entries(ways)} {...field('kind')} />
      {kind === 'smarthost' && (
        <>
          <TextField label={t.hosts} placeholder="smtp.example.net:587" required {...verbatim} {...field('hosts')} />
          <Checkbox label={t.splitDelivery} hint={t.splitDeliveryHint} {...field('split_delivery')} />
          <TextField label={t.user} {...verbatim} {...field('user')} />
          {user && <TextField label={t.password} hint={t.passwordHint} type="password" autocomplete="new-password" required {...field('password')} />}
        </>
      )}
      {(kind === 'smarthost' || kind === 'mx') && <Select label={t.tls} options={Object.entries(encryptions)} {...field('tls')} />}
      {kind === 'reject' && <TextField label={t.reply} hint={t.replyHint} {...field('text')} />}
    </>
  ),
  async submit({ kind, hosts, tls, user, password, text, split_delivery, ...values }) {
    const domain = values.domain.trim().toLowerCase();
    if (!route && all.some(other => other.domain === domain)) throw new Error(t.routeExists);
    const ofKind = { smarthost: { hosts: hosts.trim(), tls, user, password: user && password, split_delivery }, mx: { tls }, reject: { text } }[kind];
    await change('route.set', { domain, kind, ...ofKind });
  },
});

export const Routes = () => (
  <Section title={t.routes} hint={t.routesHint}>
    <Show of={useRead('route.list')}>{routes => (
      <Table rows={routes} id={r => r.domain} empty={t.noRoutes}
        columns={[[terms.domain, r => r.domain], [t.way, r => <Noted note={r.hosts ?? r.text}>{r.split_delivery ? t.splitDelivery : ways[r.kind]}</Noted>], [t.tls, r => r.tls && encryptions[r.tls]]]}
        actions={r => [
          { label: common.edit, run: () => editRoute(routes, r) },
          { label: terms.remove, danger: true, run: () => confirmRemoval(r.domain, t.routeRemoval, () => change('route.remove', { domain: r.domain })) },
        ]}>
        <ActionButton icon="plus" run={() => editRoute(routes)}>{t.addRoute}</ActionButton>
      </Table>
    )}</Show>
  </Section>
);
