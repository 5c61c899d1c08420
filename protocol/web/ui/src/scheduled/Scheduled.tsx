// The Scheduled screen, and the marks on scheduled messages.
import type { MarkProps, Screen } from '../core/parts';
import { href } from '../core/router';
import type { EmailSummary } from '../core/types';
import { common } from '../core/words';
import { Button, Icon, Pending, useLoad } from '../kit';
import { dayAndTime } from '../kit/pickTime';
import { holdKeys } from '../kit/typeAhead';
import { getEmails } from '../mail/rows';
import { t as mailWords } from '../mail/words';
import type { Submission } from '../write/submit';
import { cancelScheduled, scheduled } from './store';
import { t } from './words';

export const scheduleIcon = { path: 'M11 15l-7 4 2-7-2-7 14 6M6 12h5m6.5 1a4.5 4.5 0 1 0 .01 0m0 2.5v2l1.5 1' };

export const scheduledScreen: Screen = {
  id: 'scheduled',
  icon: scheduleIcon,
  title: () => t.title,
  View: ScheduledList,
  count: () => scheduled.value.length,
};

function ScheduledList() {
  const ids = scheduled.value.map(({ emailId }) => emailId);
  const subjects = useLoad(
    async () => ({ ids, emails: await getEmails<EmailSummary>(ids, ['subject']) }),
    [ids.join()],
    'Email',
  );
  if (!ids.length)
    return (
      <p class="empty">
        <Icon name={scheduleIcon} />
        {t.none}
      </p>
    );
  if (!subjects.value) return <Pending of={subjects} />;
  const { ids: loaded, emails } = subjects.value;
  return (
    <>
      <p class="muted">{t.explanation}</p>
      <ul class="items scheduled-list">
        {scheduled.value
          .filter(({ emailId }) => loaded.includes(emailId))
          .map(submission => {
            const email = emails.find(({ id }) => id === submission.emailId);
            return (
              <li key={submission.id}>
                <div class="grow">
                  {email ? (
                    <a class="clip" href={href('mail', 'sent', submission.threadId)}>
                      {email.subject || common.noSubject}
                    </a>
                  ) : (
                    t.deleted
                  )}
                  <p class="muted clip">
                    {mailWords.to}: {submission.envelope.rcptTo.map(to => to.email).join(', ')}
                  </p>
                  <TimeBadge text={dayAndTime(submission.sendAt)} />
                </div>
                <CancelButton submission={submission} />
              </li>
            );
          })}
      </ul>
    </>
  );
}

const CancelButton = ({ submission }: { submission: Submission }) => (
  <Button onClick={() => holdKeys(() => cancelScheduled(submission))}>{t.cancel}</Button>
);

const TimeBadge = ({ text }: { text: string }) => (
  <span class="badge time-mark">
    <Icon name={scheduleIcon} />
    {text}
  </span>
);

/** Marks a row whose conversation has a message that has not been sent yet. */
export function ScheduledMark({ emails, short }: MarkProps) {
  const waits = scheduled.value.some(({ emailId }) => emails.some(({ id }) => id === emailId));
  return waits && short ? <TimeBadge text={t.title} /> : null;
}

export const ScheduledNotice = ({ submission }: { submission: Submission }) => (
  <div class="notice warning row wrap">
    <Icon name={scheduleIcon} />
    <span class="grow">{t.scheduledFor(dayAndTime(submission.sendAt))}</span>
    <CancelButton submission={submission} />
  </div>
);
