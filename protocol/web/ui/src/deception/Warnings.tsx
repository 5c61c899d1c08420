// The tag beside a sender, and the banner above a suspicious message.
import './deception.css';
import type { EmailSummary } from '../core/types';
import { Button, Icon } from '../kit';
import { shortened } from '../write/addresses';
import { banners, type Check, isOwnCopy, type Warning } from './check';
import { t } from './words';

/** Only a message that is proven to come from the organization has no tag. */
export function SenderTag({ email, check }: { email: EmailSummary; check: Check }) {
  if (isOwnCopy(email, check) || (check.verified && !check.external)) return null;
  return <span class="badge sender-tag">{check.external ? t.external : t.unverified}</span>;
}

export function WarningBanner({ check, report }: { check: Check | null; report?: () => void }) {
  if (!check) return <p class="notice muted">{t.unchecked}</p>;
  const warnings = banners(check);
  if (!warnings.length) return null;
  const danger = warnings.some(({ level }) => level === 'danger');
  return (
    <div class={danger ? 'notice deception danger' : 'notice deception warning'} role="note" aria-label={t.title}>
      <strong class="row">
        <Icon name="junk" />
        {t.title}
      </strong>
      {warnings.map(warning => (
        <Explanation key={warning.kind} warning={warning} />
      ))}
      <div class="row wrap">
        <span class="grow">{t.advice}</span>
        {report && <Button onClick={report}>{t.report}</Button>}
      </div>
    </div>
  );
}

const captions = {
  unprovenInternal: ['sender'],
  failed: ['sender'],
  lookalike: ['senderDomain', 'ourDomain'],
  borrowedName: ['sender', 'colleague'],
  replyTo: ['repliesTo', 'sender'],
  link: ['linkOpens', 'linkShows'],
} as const;

/** The sender's text is never a part of a sentence, so it cannot pass for ours. */
export function Explanation({ warning }: { warning: Warning }) {
  const values = [warning.actual, warning.claimed];
  return (
    <div>
      {t[warning.kind]}
      {captions[warning.kind].map((caption, i) => (
        <div key={caption} class="deception-fact">
          {t[caption]}: <Quoted text={values[i] ?? ''} />
        </div>
      ))}
    </div>
  );
}

/** An address or a host that a sender chose. */
export const Quoted = ({ text }: { text: string }) => (
  <bdi class="quoted" dir="ltr">
    {shortened(text)}
  </bdi>
);
