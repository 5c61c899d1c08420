import { number } from '../core/format';
import { words } from '../core/words';

export const t = words({
  folders: ['Folders', 'Thư mục'],
  create: ['New folder', 'Tạo thư mục'],
  createInside: ['New subfolder', 'Tạo thư mục con'],
  createNamed: [(name: string) => `Create “${name}”`, (name: string) => `Tạo “${name}”`],
  edit: ['Rename or move', 'Đổi tên hoặc di chuyển'],
  name: ['Name', 'Tên thư mục'],
  parent: ['Inside', 'Nằm trong'],
  top: ['(top level)', '(cấp ngoài cùng)'],
  find: ['Find a folder', 'Tìm thư mục'],
  options: [(name: string) => `Options for ${name}`, (name: string) => `Tùy chọn cho ${name}`],
  children: [(name: string) => `Subfolders of ${name}`, (name: string) => `Thư mục con của ${name}`],
  unread: ['unread', 'thư chưa đọc'],
  allRead: ['Mark all as read', 'Đánh dấu tất cả đã đọc'],
  empty: ['Empty this folder', 'Dọn sạch thư mục'],
  badName: ['A folder needs a name, without “/”.', 'Hãy nhập tên thư mục, không chứa dấu “/”.'],
  taken: [(name: string) => `There is already a folder “${name}” there.`, (name: string) => `Ở đó đã có thư mục “${name}”.`],
  hasChildren: ['Move or delete its subfolders first.', 'Hãy chuyển hoặc xóa các thư mục con trước.'],
  reallyDelete: [(name: string) => `Delete the folder “${name}”?`, (name: string) => `Xóa thư mục “${name}”?`],
  toTrash: [(n: number) => `The mail in it (${number(n)}) goes to Trash.`, (n: number) => `${number(n)} thư bên trong sẽ được chuyển vào Thùng rác.`],
  deleted: ['Folder deleted', 'Đã xóa thư mục'],
  moved: ['Folder moved', 'Đã chuyển thư mục'],
});
