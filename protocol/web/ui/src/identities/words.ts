import { words } from '../core/words';

export const t = words({
  title: ['Writing', 'Soạn và gửi thư'],
  identities: ['Senders and signatures', 'Người gửi và chữ ký'],
  identitiesHint: ['A reply goes out from the address that the message came to.', 'Thư gửi đến địa chỉ nào sẽ được trả lời từ địa chỉ đó.'],
  add: ['Add a sender', 'Thêm người gửi'],
  edit: [(email: string) => `Edit ${email}`, (email: string) => `Sửa ${email}`],
  delete: [(email: string) => `Delete ${email}`, (email: string) => `Xóa ${email}`],
  name: ['Your name', 'Tên hiển thị'],
  email: ['Email address', 'Địa chỉ email'],
  replyTo: ['Replies go to', 'Địa chỉ nhận thư trả lời'],
  bcc: ['Always Bcc', 'Luôn gửi Bcc đến'],
  optional: ['Optional', 'Không bắt buộc'],
  signature: ['Signature', 'Chữ ký'],
  noSignature: ['No signature', 'Chưa có chữ ký'],
  forbidden: ['You may not send from this address. Your administrator can allow it.', 'Bạn chưa có quyền gửi thư từ địa chỉ này. Hãy nhờ quản trị viên cấp quyền.'],
  largeImage: [(most: string) => `An image in a signature can have ${most}.`, (most: string) => `Ảnh trong chữ ký không được lớn hơn ${most}.`],
  sending: ['Sending', 'Gửi thư'],
  here: ['These choices apply to this browser.', 'Các lựa chọn này áp dụng cho trình duyệt đang dùng.'],
  undo: ['Time to undo sending', 'Thời gian hoàn tác sau khi gửi'],
  seconds: [(n: number) => (n ? `${n} seconds` : 'Send at once'), (n: number) => (n ? `${n} giây` : 'Gửi ngay')],
  plain: ['Write in plain text', 'Soạn thư bằng văn bản thuần'],
});
