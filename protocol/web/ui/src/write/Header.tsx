// From, To, Cc, Bcc and Subject.
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { fullAddress } from '../core/format';
import { delegationOf, identities } from '../identities/identities';
import { Button } from '../kit';
import { ReceiptRequested } from '../receipts/request';
import { AnsweredWarning } from '../sharing/Answered';
import { t as sharingWords } from '../sharing/words';
import { addressesIn, type AddressField } from './content';
import type { Draft } from './draft';
import { Recipients } from './Recipients';
import { changeIdentity } from './signature';
import { t } from './words';

const copies = ['cc', 'bcc'] as const;

export function Header({ draft }: { draft: Draft }) {
  const content = draft.content.value;
  const header = useRef<HTMLDivElement>(null);
  const [asked, setAsked] = useState<AddressField>();
  // A field that was shown stays, also in the moment in which it is empty.
  const [shown] = useState(new Set<AddressField>());
  for (const field of copies) if (field === asked || addressesIn(content, field).length) shown.add(field);
  useLayoutEffect(() => header.current!.querySelector<HTMLElement>(`[name=${asked}]`)?.focus(), [asked]);
  return (
    <div ref={header}>
      <AnsweredWarning content={content} />
      {identities.value.some(({ id }) => id !== content.identityId) && (
        <div class="composer-field">
          <label for="composer-from">{t.from}</label>
          <select id="composer-from" class="grow" value={content.identityId}
            onChange={event => draft.change(changeIdentity(draft.content.value, identities.value[event.currentTarget.selectedIndex]))}>
            {identities.value.map(identity => (
              <option key={identity.id} value={identity.id}>{delegationOf(identity)?.onBehalf ? sharingWords.onBehalf(fullAddress(identity)) : fullAddress(identity)}</option>
            ))}
          </select>
        </div>
      )}
      <Recipients draft={draft} field="to">
        {copies.map(field => !shown.has(field) && <Button kind="quiet" onClick={() => setAsked(field)}>{t[field]}</Button>)}
      </Recipients>
      {copies.map(field => shown.has(field) && <Recipients key={field} draft={draft} field={field} />)}
      <div class="composer-field">
        <label for="composer-subject">{t.subject}</label>
        <input id="composer-subject" name="subject" class="grow" autocomplete="off" spellcheck maxLength={900} value={content.subject}
          onInput={event => draft.change({ subject: event.currentTarget.value })} />
      </div>
      <ReceiptRequested draft={draft} />
    </div>
  );
}
