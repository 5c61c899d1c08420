// Mail that checks have kept back. Nothing of its body reaches the browser.
import './quarantine.css';
import { longDate, shortDate } from '../core/format';
import { call, JmapError, set } from '../core/jmap';
import type { Screen } from '../core/parts';
import { common, words } from '../core/words';
import { Button, confirm, fail, Icon, Pending, toast, useLoad } from '../kit';
import { useKeptFocus } from '../kit/keptFocus';

const t = words({
  quarantine: ['Quarantine', 'Thư bị giữ lại'],
  intro: ['These messages were kept back because they look harmful or deceptive.', 'Những thư này bị giữ lại vì có vẻ nguy hiểm hoặc lừa đảo.'],
  none: ['No mail is being kept back.', 'Không có thư nào bị giữ lại.'],
  older: [(n: number) => `Older messages that are not shown: ${n}`, (n: number) => `Còn ${n} thư cũ hơn chưa được hiển thị`],
  outgoing: ['Not sent', 'Chưa gửi đi'],
  from: ['From', 'Người gửi'],
  to: ['To', 'Người nhận'],
  date: ['Date', 'Ngày'],
  reason: ['Reason', 'Lý do'],
  virus: ['It has a virus', 'Thư có virus'],
  attachment: ['An attachment may be dangerous', 'Tệp đính kèm có thể nguy hiểm'],
  suspect: ['It did not pass the checks', 'Thư không qua được bước kiểm tra'],
  number: ['Number', 'Số'],
  until: ['Kept until', 'Giữ đến'],
  release: ['Deliver it to me', 'Nhận thư này'],
  warning: [
    'The sender may be forged, and its links or files may do harm. Take it only if you expect it.',
    'Người gửi có thể bị giả mạo, liên kết hoặc tệp trong thư có thể gây hại. Chỉ nhận nếu bạn đang chờ thư này.',
  ],
  released: ['The message is on its way to you', 'Thư đang được chuyển vào hộp thư của bạn'],
  ask: ['Ask the administrator for it', 'Nhờ quản trị viên chuyển thư'],
  asked: ['The administrator has been asked', 'Đã gửi yêu cầu cho quản trị viên'],
  forGood: ['The message will be deleted for good.', 'Thư sẽ bị xóa vĩnh viễn.'],
  deleted: ['Message deleted', 'Đã xóa thư'],
  gone: ['The message is no longer kept back', 'Thư này không còn bị giữ lại'],
});

export const quarantineScreen: Screen = { id: 'quarantine', icon: 'shield', title: () => t.quarantine, View: Quarantine };

type Kept = Record<'id' | 'queueId' | 'from' | 'to' | 'subject' | 'reason' | 'receivedAt' | 'expiresAt', string> &
  Record<'isOutgoing' | 'isRequested' | 'mayRelease' | 'mayDelete', boolean>;

function Quarantine() {
  const loaded = useLoad(() => call<{ list: Kept[]; total: number }>('QuarantinedEmail/get'));
  useKeptFocus();
  if (!loaded.value) return <Pending of={loaded} />;
  const { list, total } = loaded.value;
  if (total === 0) return <p class="empty"><Icon name="shield" />{t.none}</p>;
  return (
    <>
      <p class="muted">{t.intro}</p>
      {list.map(kept => <Card key={kept.id} kept={kept} reload={loaded.reload} />)}
      {total > list.length && <p class="notice">{t.older(total - list.length)}</p>}
    </>
  );
}

/** The checks' own words are for administrators, and in English. */
function explained(reason: string): string {
  const kind = reason.includes('clamd: virus') ? t.virus : reason.includes('attachment: ') ? t.attachment : t.suspect;
  return `${kind} (${reason.replace(/^quarantined /, '')})`;
}

function Card({ kept, reload }: { kept: Kept; reload: () => void }) {
  const title = kept.subject || common.noSubject;
  // A release that is repeated at another node finds nothing.
  const failed = (error: unknown) => (error instanceof JmapError && error.type === 'notFound' ? toast(t.gone) : fail(error));
  const act = (args: object, done: string) => set('QuarantinedEmail', args).then(() => toast(done), failed).then(reload);
  const request = () => act({ update: { [kept.id]: { isRequested: true } } }, t.asked);
  async function release() {
    if (await confirm({ title, text: t.warning, action: t.release, danger: true })) await act({ update: { [kept.id]: { isReleased: true } } }, t.released);
  }
  async function remove() {
    if (await confirm({ title, text: t.forGood, action: common.delete, danger: true })) await act({ destroy: [kept.id] }, t.deleted);
  }
  const facts = [[t.from, kept.from], [t.to, kept.to], [t.date, longDate(kept.receivedAt)], [t.reason, explained(kept.reason)], [t.number, kept.queueId],
    [t.until, shortDate(kept.expiresAt)]];
  return (
    <article class="card stack quarantined" aria-label={title}>
      <h2>{title} {kept.isOutgoing && <span class="badge">{t.outgoing}</span>}</h2>
      <dl>{facts.map(([name, value]) => <div key={name}><dt class="muted">{name}</dt><dd>{value}</dd></div>)}</dl>
      <div class="row wrap">
        {kept.mayRelease && <Button icon="inbox" onClick={release}>{t.release}</Button>}
        {!kept.mayRelease && (kept.isRequested ? <p class="notice">{t.asked}</p> : <Button icon="person" onClick={request}>{t.ask}</Button>)}
        {kept.mayDelete && <Button icon="trash" onClick={remove}>{common.delete}</Button>}
      </div>
    </article>
  );
}
