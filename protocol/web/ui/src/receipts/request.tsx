// Asking for a read receipt (RFC 8098 §2.1) while writing.
import { IconButton, type MenuItem } from '../kit';
import type { Draft } from '../write/draft';
import { t } from './words';

export function receiptMenuItem(draft: Draft): MenuItem {
  const { receipt } = draft.content.value;
  return { label: receipt ? t.cancelRequest : t.request, run: () => draft.change({ receipt: !receipt }) };
}

export function ReceiptRequested({ draft }: { draft: Draft }) {
  if (!draft.content.value.receipt) return null;
  return (
    <div class="row muted receipt-requested">
      <span class="grow">{t.requested}</span>
      <IconButton icon="close" label={t.cancelRequest} onClick={() => draft.change({ receipt: false })} />
    </div>
  );
}
