// Arranges events so that they do not cover each other.
import type { Occurrence } from './events';
import { day, minute, overlaps, type Span, type Wall } from './time';

/** Reports whether an event is shown as a bar over whole days, and not among the hours. */
export const isLong = ({ event, from, to }: Occurrence) => !!event.showWithoutTime || to - from >= day;

/** Returns the part of a span that lies in a day. A short one is stretched, so that its title has room. */
export function partIn({ from, to }: Span, date: Wall): Span {
  const minLength = 30 * minute;
  const start = Math.min(Math.max(from, date), date + day - minLength);
  return { from: start, to: Math.min(Math.max(to, start + minLength), date + day) };
}

export interface Block extends Span {
  occurrence: Occurrence;
  column: number;
  /** The number of columns of the events that overlap with it, directly or through others. */
  columns: number;
}

/** Puts the events of a day side by side. They must be sorted by their start. */
export function blocksOf(occurrences: Occurrence[], date: Wall): Block[] {
  const blocks: Block[] = [];
  let group: Block[] = [];
  let ends: Wall[] = [];
  for (const occurrence of occurrences.filter(one => overlaps(one, { from: date, to: date + day }))) {
    const { from, to } = partIn(occurrence, date);
    if (ends.every(end => end <= from)) [group, ends] = [[], []];
    const free = ends.findIndex(end => end <= from);
    const block = { occurrence, from, to, column: free < 0 ? ends.length : free, columns: 0 };
    ends[block.column] = to;
    group.push(block);
    blocks.push(block);
    for (const member of group) member.columns = ends.length;
  }
  return blocks;
}

export interface Bar {
  occurrence: Occurrence;
  /** The first and the last day, counted from the start of the row. */
  first: number;
  last: number;
  lane: number;
}

/** Stacks the events of a row of days in lanes, the long ones on top. */
export function barsOf(occurrences: Occurrence[], row: Span): Bar[] {
  const index = (wall: Wall) => Math.floor((Math.min(Math.max(wall, row.from), row.to - 1) - row.from) / day);
  const inRow = occurrences.filter(one => overlaps(one, row)).sort((a, b) => +isLong(b) - +isLong(a));
  // Each lane has one bit for each day that is taken.
  const lanes: number[] = [];
  return inRow.map(occurrence => {
    const [first, last] = [index(occurrence.from), index(Math.max(occurrence.from, occurrence.to - 1))];
    const bits = (2 << last) - (1 << first);
    const free = lanes.findIndex(taken => !(taken & bits));
    const lane = free < 0 ? lanes.length : free;
    lanes[lane] = (lanes[lane] ?? 0) | bits;
    return { occurrence, first, last, lane };
  });
}
