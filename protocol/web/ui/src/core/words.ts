// Words in English and Vietnamese, side by side.
import { language } from './preferences';

type Phrase = string | ((...facts: never[]) => string);
type Widened<P> = P extends string ? string : P extends (...facts: infer F) => string ? (...facts: F) => string : never;

/**
 * Makes a table of [English, Vietnamese] into an object that answers in the user's language; a component that reads it follows a change of language.
 * A pair that lacks one, or whose two take different facts, does not compile.
 */
export function words<T extends Record<string, readonly [Phrase, Phrase]>>(pairs: T & { [K in keyof T]: readonly [unknown, Widened<T[K][0]>] }) {
  const table = {};
  for (const key in pairs) Object.defineProperty(table, key, { enumerable: true, get: () => pairs[key][language.value === 'vi' ? 1 : 0] });
  return table as { readonly [K in keyof T]: Widened<T[K][0]> };
}

export const common = words({
  add: ['Add', 'Thêm'],
  back: ['Back', 'Quay lại'],
  cancel: ['Cancel', 'Hủy'],
  close: ['Close', 'Đóng'],
  delete: ['Delete', 'Xóa'],
  edit: ['Edit', 'Sửa'],
  loading: ['Loading…', 'Đang tải…'],
  noSubject: ['(no subject)', '(không có tiêu đề)'],
  retry: ['Try again', 'Thử lại'],
  save: ['Save', 'Lưu'],
  saved: ['Saved', 'Đã lưu'],
  settings: ['Settings', 'Cài đặt'],
  undo: ['Undo', 'Hoàn tác'],
});
