import { words } from '../core/words';

export const t = words({
  invitation: ['Invitation', 'Lời mời'],
  updated: ['Updated invitation', 'Lời mời đã cập nhật'],
  cancelled: ['This event has been cancelled', 'Sự kiện này đã bị hủy'],
  outdated: ['A later message has changed this invitation', 'Lời mời này đã được thay đổi trong một thư mới hơn'],
  proposal: ['A change is proposed', 'Đề xuất thay đổi'],
  event: ['Event', 'Sự kiện'],
  when: ['When', 'Thời gian'],
  where: ['Where', 'Địa điểm'],
  organizer: ['Organizer', 'Người tổ chức'],
  guests: ['Guests', 'Khách mời'],
  details: ['Details', 'Chi tiết'],
  others: [(n: number) => ` and ${n} more`, (n: number) => ` và ${n} người khác`],
  noZone: ['time zone not known', 'không rõ múi giờ'],
  repeats: ['Repeats', 'Lặp lại'],
  occurrence: ['Part of a series', 'Thuộc một chuỗi sự kiện'],
  every: [(n: number, unit: string) => (n > 1 ? `Every ${n} ${unit}s` : `Every ${unit}`), (n: number, unit: string) => (n > 1 ? `${n} ${unit} một lần` : `Hằng ${unit}`)],
  times: [(n: number) => `${n} times`, (n: number) => `${n} lần`],
  until: [(day: string) => `until ${day}`, (day: string) => `đến ${day}`],
  answer: ['Your answer', 'Trả lời của bạn'],
  accepted: ['Accept', 'Tham dự'],
  tentative: ['Maybe', 'Có thể'],
  declined: ['Decline', 'Từ chối'],
  answered: [(who: string) => `Your answer has been sent to ${who}.`, (who: string) => `Đã gửi trả lời cho ${who}.`],
});

export const units = words({ daily: ['day', 'ngày'], weekly: ['week', 'tuần'], monthly: ['month', 'tháng'], yearly: ['year', 'năm'] });

export const subjects = words({ accepted: ['Accepted', 'Đã nhận lời'], tentative: ['Tentative', 'Có thể tham dự'], declined: ['Declined', 'Đã từ chối'] });

/** What follows the name of somebody who has answered. */
export const says = words({
  accepted: ['has accepted the invitation', 'đã nhận lời mời'],
  tentative: ['may attend', 'có thể sẽ tham dự'],
  declined: ['has declined the invitation', 'đã từ chối lời mời'],
});
