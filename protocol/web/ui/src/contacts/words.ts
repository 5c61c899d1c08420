import { words } from '../core/words';

export const t = words({
  contacts: ['Contacts', 'Danh bạ'],
  search: ['Search contacts', 'Tìm trong danh bạ'],
  add: ['New contact', 'Thêm liên hệ'],
  edit: ['Edit contact', 'Sửa liên hệ'],
  write: [(name: string) => `Write to ${name}`, (name: string) => `Gửi thư cho ${name}`],
  delete: [(name: string) => `Delete ${name}`, (name: string) => `Xóa ${name}`],
  count: [(n: number) => (n === 1 ? '1 contact' : `${n} contacts`), (n: number) => `${n} liên hệ`],
  more: ['Show more', 'Xem thêm'],
  none: ['No contacts yet. People you have written to are suggested all the same.', 'Danh bạ còn trống. Những người bạn từng gửi thư vẫn được gợi ý khi soạn thư.'],
  nameless: ['(no name)', '(không có tên)'],
  name: ['Name', 'Họ và tên'],
  emails: ['Email', 'Email'],
  phones: ['Phone', 'Điện thoại'],
  organizations: ['Company', 'Công ty'],
  notes: ['Notes', 'Ghi chú'],
  empty: ['Enter a name or an email address.', 'Hãy nhập tên hoặc địa chỉ email.'],
});
