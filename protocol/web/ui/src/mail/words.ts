import { number } from '../core/format';
import { words } from '../core/words';

const conversations = (n: number) => (n === 1 ? '1 conversation' : `${number(n)} conversations`);
const messages = (n: number) => (n === 1 ? '1 message' : `${number(n)} messages`);

export const t = words({
  starred: ['Starred', 'Có gắn sao'],
  results: ['Search results', 'Kết quả tìm kiếm'],
  noFolder: ['This folder is no longer there.', 'Thư mục này không còn nữa.'],
  noMail: ['No messages here', 'Không có thư nào'],
  noResults: ['No messages match your search', 'Không tìm thấy thư nào phù hợp'],
  everywhere: ['Search Junk and Trash too', 'Tìm cả trong Thư rác và Thùng rác'],
  choose: ['Choose a conversation to read', 'Chọn một thư để đọc'],
  conversations: [conversations, (n: number) => `${number(n)} cuộc hội thoại`],
  messages: [messages, (n: number) => `${number(n)} thư`],
  selected: [(n: number) => `${number(n)} selected`, (n: number) => `Đã chọn ${number(n)}`],
  select: ['Select', 'Chọn'],
  selectAll: ['Select all', 'Chọn tất cả'],
  onlyUnread: ['Show only unread', 'Chỉ hiện thư chưa đọc'],
  me: ['me', 'tôi'],
  to: ['To', 'Đến'],
  draft: ['Draft', 'Nháp'],
  unread: ['Unread', 'Chưa đọc'],
  attachment: ['Has an attachment', 'Có tệp đính kèm'],
  newMail: ['New mail in your inbox', 'Bạn có thư mới'],

  archive: ['Archive', 'Lưu trữ'],
  toInbox: ['Move to Inbox', 'Chuyển về Hộp thư đến'],
  junk: ['Report junk', 'Báo cáo thư rác'],
  notJunk: ['Not junk', 'Không phải thư rác'],
  destroy: ['Delete forever', 'Xóa vĩnh viễn'],
  move: ['Move to…', 'Chuyển đến…'],
  markRead: ['Mark as read', 'Đánh dấu đã đọc'],
  markUnread: ['Mark as unread', 'Đánh dấu chưa đọc'],
  star: ['Star', 'Gắn sao'],
  unstar: ['Remove star', 'Bỏ gắn sao'],
  more: ['More actions', 'Thao tác khác'],

  moved: [(n: number, to: string) => `${messages(n)} moved to ${to}`, (n: number, to: string) => `Đã chuyển ${number(n)} thư vào ${to}`],
  marked: [(n: number) => `${messages(n)} updated`, (n: number) => `Đã cập nhật ${number(n)} thư`],
  destroyed: [(n: number) => `${messages(n)} deleted forever`, (n: number) => `Đã xóa vĩnh viễn ${number(n)} thư`],
  reallyDestroy: [(n: number) => `Delete ${messages(n)} forever?`, (n: number) => `Xóa vĩnh viễn ${number(n)} thư?`],
  noWayBack: ['This cannot be undone.', 'Bạn sẽ không thể hoàn tác.'],
  undone: ['Undone', 'Đã hoàn tác'],
  working: [(n: number, all: number) => `Working… ${number(n)} of ${number(all)}`, (n: number, all: number) => `Đang xử lý… ${number(n)} / ${number(all)}`],
  stop: ['Stop', 'Dừng'],
});
