// "Report phishing".
import { call, JmapError } from '../core/jmap';
import type { EmailSummary } from '../core/types';
import { permits } from '../folders/rights';
import { confirm, toast } from '../kit';
import { inTurn, patchEmails } from '../mail/changes';
import { t } from './words';

/** The move trains the spam filter. It comes first, so that it also happens if the report is refused. */
export async function reportPhishing(email: EmailSummary, moveToJunk: () => void) {
  if (!(await confirm({ title: t.reportQuestion, text: t.reportText, action: t.report, danger: true }))) return;
  moveToJunk();
  inTurn(async () => {
    if (permits(email, 'maySetKeywords')) await patchEmails([email.id], () => ({ 'keywords/$phishing': true }));
    await call('MessageCheck/reportPhishing', { emailId: email.id }).catch(error => {
      throw error instanceof JmapError && error.type === 'rateLimit' ? new Error(t.reportLimit) : error;
    });
    toast(t.reported);
  });
}
