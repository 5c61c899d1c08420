// What has become of a sent message, for each recipient.
import './delivery.css';
import { ownerOf } from '../core/ids';
import { batch, ref } from '../core/jmap';
import type { EmailState, GetResult } from '../core/types';
import { words } from '../core/words';
import { useLoad } from '../kit';
import { ScheduledNotice } from '../scheduled/Scheduled';
import { isScheduled, type Scheduled } from '../scheduled/store';
import { type DeliveryStatus, outcomeOf, type State, stateNames } from './outcome';

const t = words('delivery', {
  status: 'Delivery status: {1}',
  some: '{1} ({2} of {3})',
});

type Submission = Scheduled & { deliveryStatus: Record<string, DeliveryStatus> | null };

/** The submissions of an email, the oldest first. The server keeps only recent ones, and none for mail that was sent by SMTP. */
async function load(emailId: string): Promise<Submission[]> {
  if (ownerOf(emailId)) return [];
  const [, { list }] = await batch<[unknown, GetResult<Submission>]>([
    ['EmailSubmission/query', { filter: { emailIds: [emailId] }, sort: [{ property: 'sendAt' }] }],
    ['EmailSubmission/get', { '#ids': ref(0, 'EmailSubmission/query', '/ids') }],
  ]);
  return list.filter(({ undoStatus }) => undoStatus !== 'canceled');
}

export function Delivery({ email }: { email: EmailState }) {
  const submissions = useLoad(() => load(email.id), [email.id], 'EmailSubmission').value ?? [];
  const waiting = submissions.find(isScheduled);
  if (waiting) return <ScheduledNotice submission={waiting} />;
  // If the email was sent again, the later status of a recipient counts.
  const statuses = new Map(submissions.flatMap(({ deliveryStatus }) => Object.entries(deliveryStatus ?? {})));
  const outcomes = [...statuses].map(([address, status]) => ({ address, ...outcomeOf(status) }));
  const inState = (state: State) => outcomes.filter(outcome => outcome.state === state);
  const states = (Object.keys(stateNames) as State[]).filter(state => inState(state).length);
  if (!states.length) return null;
  const [worst] = states;
  const summary =
    states.length > 1 ? t.some(stateNames[worst], inState(worst).length, outcomes.length) : stateNames[worst];
  return (
    <details class={`delivery ${worst}`} open={worst === 'failed' || worst === 'delayed'}>
      <summary>{t.status(summary)}</summary>
      <ul class="items">
        {states.flatMap(inState).map(({ address, state, explanation, reply }) => (
          <li key={address} class={state}>
            <p>
              <b>{address}</b>: <span class="delivery-state">{stateNames[state]}.</span> {explanation}
            </p>
            {reply && <code class="muted">{reply}</code>}
          </li>
        ))}
      </ul>
    </details>
  );
}
