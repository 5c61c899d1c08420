import { useEffect, useRef, useState } from 'preact/hooks';
import { size } from '../../core/format';
import type { DirectoryTest } from '../api.gen';
import { Facts, Form, Section, terms, TextField, translate, useFields, verbatim } from '../kit';
import { askDirectory } from './api';
import { outcomes, t } from './words';

export function TestUser({ name }: { name: string }) {
  const [{ user, password }, field] = useFields({ user: '', password: '' });
  const [found, setFound] = useState<DirectoryTest>();
  const answer = useRef<HTMLDivElement>(null);
  useEffect(() => {
    if (found) answer.current?.scrollIntoView({ block: 'nearest' });
  }, [found]);
  async function lookUp() {
    setFound(undefined);
    setFound(await askDirectory('directory.test', { name, user, password: password || undefined }));
  }
  return (
    <Section title={t.test} hint={t.testHint}>
      <Form action={t.lookUp} onSubmit={lookUp}>
        <div class="columns">
          <TextField label={t.user} required {...verbatim} {...field('user')} />
          <TextField label={t.userPassword} type="password" autocomplete="new-password" {...field('password')} />
        </div>
      </Form>
      <div class="stack" role="status" ref={answer}>{found && <Answer {...found} />}</div>
    </Section>
  );
}

const Answer = ({ ok, outcome, text, text_message, dn, name, address, aliases, groups, quota_bytes = 0, problems, problems_message }: DirectoryTest) => (
  <>
    <p class={ok ? 'notice' : 'notice warning'}>{outcomes[outcome] ?? translate(text_message, text)}</p>
    <Facts of={[
      [terms.name, name], [terms.address, address], [t.aliases, aliases?.join(', ')], [t.groups, groups?.join(', ')],
      [t.quota, quota_bytes > 0 && size(quota_bytes)], [t.entry, dn], [t.problem, problems?.map((problem, i) => <p>{translate(problems_message?.[i], problem)}</p>)],
    ]} />
  </>
);
