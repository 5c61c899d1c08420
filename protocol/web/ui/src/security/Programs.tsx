// App passwords and tokens.
import { ask, Button, Section } from '../kit';
import { loadOverview, usage, type SectionProps } from './overview';
import { Item, LabelDialog, remove, showOnce } from './pieces';
import { selfService } from './withPassword';
import { t } from './words';

const types = { appPasswords: 'AppPassword', tokens: 'Token' } as const;
type Kind = keyof typeof types;

export function Programs({ kind, overview, act }: SectionProps & { kind: Kind }) {
  const title = t[`add${types[kind]}`];
  const hint = t[`${kind}Hint`];
  async function add() {
    const secret = await ask<string>(close => <LabelDialog title={title} make={label => make(kind, label)} close={close} />);
    if (secret) await showOnce(title, hint, secret);
  }
  return (
    <Section title={t[kind]} hint={hint}>
      <ul class="items" hidden={!overview[kind].length}>
        {overview[kind].map(g => <Item key={g.id} name={g.label} detail={usage(g)} action={t.remove} onClick={act(() => remove(types[kind], g))} />)}
      </ul>
      <Button icon="plus" onClick={act(add)}>{title}</Button>
    </Section>
  );
}

/** A request that had to be repeated may have made a twin whose secret nobody has seen. That is removed. */
async function make(kind: Kind, label: string): Promise<string> {
  const before = (await loadOverview())[kind].map(g => g.id);
  const made = await selfService<{ id: string; secret: string }>(`${types[kind]}/add`, { label });
  const twins = (await loadOverview())[kind].filter(g => g.label.normalize() === label.normalize() && g.id !== made.id && !before.includes(g.id));
  for (const { id } of twins) await selfService(`${types[kind]}/remove`, { id });
  return made.secret;
}
