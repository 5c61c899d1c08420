// Whether a saved draft asks for a read receipt.
import { get } from '../core/jmap';
import type { Address, Email } from '../core/types';
import { receiptProperty } from '../write/content';

export async function requestsReceipt({ id }: Email) {
  const [saved] = await get<Record<string, Address[] | null>>('Email', { ids: [id], properties: [receiptProperty] });
  return !!saved?.[receiptProperty]?.length;
}
