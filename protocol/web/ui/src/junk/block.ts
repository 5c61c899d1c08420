// "Block sender" in the menu of a message.
import { call, JmapError } from '../core/jmap';
import { common } from '../core/words';
import { fail, toast } from '../kit';
import { shortened } from '../write/addresses';
import { listDecisions } from './decisions';
import { t } from './words';

export async function blockSender(address: string) {
  const [before] = await listDecisions(address);
  await call('SenderDecision/add', { address, choice: 'block' }).catch(error => {
    throw error instanceof JmapError && error.type === 'localAddress' ? new Error(t.localAddress) : error;
  });
  const earlier = { address, verified: before?.verified ?? '', unverified: before?.unverified ?? '' };
  const undo = () => call('SenderDecision/restore', earlier).then(() => toast(t.blockUndone), fail);
  toast(t.nowBlocked(shortened(address)), { action: { label: common.undo, run: undo } });
}
