import { words } from '../../core/words';

export const t = words({
  queue: ['Queue', 'Hàng đợi'],
  quarantine: ['Quarantine', 'Thư bị cách ly'],
  quarantineHint: ['Mail that checks keep from its recipients, because it harms or deceives. It is deleted after 30 days.',
    'Thư bị giữ lại, không giao cho người nhận vì có hại hoặc lừa đảo. Thư sẽ bị xóa sau 30 ngày.'],
  empty: ['No mail is waiting.', 'Không có thư nào đang chờ.'],
  nothingKept: ['No mail is in quarantine.', 'Không có thư nào bị cách ly.'],
  why: ['Why mail waits', 'Vì sao thư phải chờ'],
  partial: ['The queue is long. This covers only its oldest part.', 'Hàng đợi rất dài. Bảng này chỉ tính phần cũ nhất.'],
  waiting: ['Waiting mail', 'Thư đang chờ'],
  message: ['Message', 'Thư'],
  story: ['What has happened', 'Diễn biến'],
  left: ['This message is no longer in the queue.', 'Thư này không còn trong hàng đợi.'],
  sender: ['Sender', 'Người gửi'],
  from: ['Shown as from', 'Người gửi hiển thị'],
  noSender: ['(automatic notice)', '(thông báo tự động)'],
  recipient: ['Recipient', 'Người nhận'],
  recipients: ['Recipients', 'Số người nhận'],
  findRecipient: ['Search by recipient', 'Tìm theo người nhận'],
  subject: ['Subject', 'Tiêu đề'],
  size: ['Size', 'Kích thước'],
  reason: ['Reason', 'Lý do'],
  since: ['Since', 'Chờ từ'],
  nextTry: ['Next try', 'Thử lại lúc'],
  filters: ['More filters', 'Lọc thêm'],
  account: ['Sent by the account', 'Gửi từ tài khoản'],
  owner: ['Node', 'Máy chủ'],
  olderThan: ['Older than (hours)', 'Chờ lâu hơn (giờ)'],
  heldBy: [(who: string) => `by ${who}`, (who: string) => `bởi ${who}`],
  heldAsStolen: ['automatically: the account may be compromised', 'tự động: tài khoản có thể đã bị xâm nhập'],
  heldWhenDue: ['automatically: the sender may no longer send it', 'tự động: người gửi không còn quyền gửi thư này'],
  onlyHeld: ['Only held mail', 'Chỉ thư bị giữ'],
  allMatching: ['All that match', 'Tất cả thư khớp bộ lọc'],
  note: ['Reason (optional)', 'Lý do (không bắt buộc)'],
  concerns: [(messages: string, entries: string) => `Messages: ${messages}. Recipients: ${entries}.`, (messages: string, entries: string) => `${messages} thư, ${entries} người nhận.`],
  done: [(n: string) => `Done: ${n}.`, (n: string) => `Đã xử lý: ${n}.`],
  skipped: [(n: string) => `Gone or not applicable: ${n}.`, (n: string) => `Không còn hoặc không áp dụng được: ${n}.`],
  overrule: ['The checks found it harmful or deceiving. It will be delivered all the same.', 'Hệ thống xác định thư có hại hoặc lừa đảo. Thư vẫn sẽ được giao cho người nhận.'],
});

export const states = words({
  in: ['Being checked', 'Chờ kiểm tra'],
  local: ['For a mailbox here', 'Chờ vào hộp thư'],
  remote: ['Outgoing', 'Chờ gửi đi'],
  held: ['Held', 'Bị giữ'],
  quarantined: ['In quarantine', 'Bị cách ly'],
  trying: ['Being sent', 'Đang gửi'],
  notice: ['Telling the sender', 'Chờ báo người gửi'],
});

export const actionNames = words({
  retry: ['Try now', 'Thử gửi ngay'],
  hold: ['Hold', 'Giữ lại'],
  release: ['Release', 'Cho thư đi'],
  bounce: ['Return to sender', 'Trả lại người gửi'],
  delete: ['Delete', 'Xóa'],
});

export const consequences = words({
  retry: ['Delivery is tried at once.', 'Hệ thống sẽ thử gửi lại ngay.'],
  hold: ['The mail stays here until you release it.', 'Thư sẽ nằm lại đây cho đến khi bạn cho đi.'],
  release: ['Held mail goes on its way.', 'Thư đang bị giữ sẽ tiếp tục được gửi.'],
  bounce: ['The mail is not delivered, and its sender is told why.', 'Thư sẽ không được giao, và người gửi được báo lý do.'],
  delete: ['The mail is not delivered, and nobody is told. This cannot be undone.', 'Thư sẽ không được giao và không ai được báo. Không thể hoàn tác.'],
});
