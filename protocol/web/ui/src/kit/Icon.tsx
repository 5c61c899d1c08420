// Line icons on a grid of 24.

const circle = 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18';
const box = 'M5 5h14a2 2 0 0 1 2 2v10a2 2 0 0 1-2 2H5a2 2 0 0 1-2-2V7a2 2 0 0 1 2-2';
const folder = 'M3 7a2 2 0 0 1 2-2h4l2 2.5h8a2 2 0 0 1 2 2V17a2 2 0 0 1-2 2H5a2 2 0 0 1-2-2z';
const file = 'M14 3H7a2 2 0 0 0-2 2v14a2 2 0 0 0 2 2h10a2 2 0 0 0 2-2V8zv5h5';

const paths = {
  archive: 'M3 4h18v4H3zM5 8v10a2 2 0 0 0 2 2h10a2 2 0 0 0 2-2V8M10 12h4',
  attach: 'm19 12-7 7a4.9 4.9 0 0 1-7-7l7.5-7.5a3.2 3.2 0 0 1 4.5 4.5l-7.5 7.5a1.4 1.4 0 0 1-2-2L14 8',
  back: 'M20 12H4l6-6m-6 6 6 6',
  bell: 'M4 17h16l-2-3v-4a6 6 0 0 0-12 0v4zm6 3.5h4',
  calendar: box + 'M3 10h18M8 3v4m8-4v4',
  check: 'm5 13 4 4L19 7',
  close: 'm6 6 12 12M6 18 18 6',
  code: 'm8 7-5 5 5 5m8-10 5 5-5 5',
  down: 'm7 10 5 5 5-5',
  download: 'M12 4v11l-4-4m4 4 4-4M5 20h14',
  drafts: file + 'M9 13h6m-6 4h4',
  edit: 'm4 20 1-5L16 4l4 4L9 19zM13 7l4 4',
  file,
  filter: 'M4 7h16M7 12h10m-7 5h4',
  folder,
  forward: 'm15 6 5 5-5 5m5-5H10a6 6 0 0 0-6 7',
  image: box + 'M3 16l5-5 8 8m-3-3 3-3 5 4M16 9h.1',
  inbox: 'M3 13l3-8h12l3 8v4a2 2 0 0 1-2 2H5a2 2 0 0 1-2-2zh5l1.5 2.5h5L16 13h5',
  junk: circle + 'M12 7.5V13m0 3.4v.1',
  key: 'M8 12a4 4 0 1 0 0 8 4 4 0 0 0 0-8m3 1 9-9m-4 4 3 3',
  keyboard: box + 'M8 15h8M7 10h.1m3.2 0h.1m3.2 0h.1m3.2 0h.1',
  lock: 'M5 11h14v9H5zm3 0V8a4 4 0 0 1 8 0v3',
  logout: 'M10 4H5v16h5m0-8h11l-4-4m4 4-4 4',
  mail: box + 'M3 8l9 6 9-6',
  menu: 'M4 6h16M4 12h16M4 18h16',
  more: 'M12 4.5a.7 .7 0 1 0 .01 0M12 11.3a.7 .7 0 1 0 .01 0M12 18a.7 .7 0 1 0 .01 0',
  move: folder + 'M8 13h8l-2.5-2.5M16 13l-2.5 2.5',
  person: 'M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8M4 20c2-6 14-6 16 0',
  plus: 'M12 5v14M5 12h14',
  print: 'M7 8V3h10v5M7 17H3V8h18v9h-4M7 13h10v8H7z',
  read: 'M3 10l9-6 9 6v8a2 2 0 0 1-2 2H5a2 2 0 0 1-2-2zl9 6 9-6',
  reply: 'm9 6-5 5 5 5m-5-5h10a6 6 0 0 1 6 7',
  replyAll: 'm7 6-5 5 5 5m6-10-5 5 5 5m-5-5h8a6 6 0 0 1 6 7',
  right: 'm10 7 5 5-5 5',
  search: 'M11 4a6.5 6.5 0 1 0 0 13 6.5 6.5 0 0 0 0-13m5 11.5 4.5 4.5',
  sent: 'M21 3 3 10l8 3 3 8zL11 13',
  settings: 'M4 7h9m5 0h2M4 17h2m5 0h9M15.5 4.5a2.5 2.5 0 1 0 .01 0M8.5 14.5a2.5 2.5 0 1 0 .01 0',
  shield: 'm12 3 8 3c0 8-2 12-8 15-6-3-8-7-8-15z',
  snoozed: circle + 'M12 7v5l3 2',
  star: 'm12 3.5 2.7 5.5 6 .9-4.3 4.2 1 6-5.4-2.8-5.4 2.8 1-6L3.3 9.9l6-.9z',
  sun: 'M12 8a4 4 0 1 0 0 8 4 4 0 0 0 0-8m0-6v2m0 16v2M2 12h2m16 0h2M5 5l1 1m12 12 1 1M5 19l1-1M18 6l1-1',
  trash: 'M4 7h16M9 7V4h6v3M6 7l1 13h10l1-13m-8 4v5m4-5v5',
  up: 'm7 14 5-5 5 5',
};

/** One of the icons here, or the path of one that a single feature needs. */
export type IconName = keyof typeof paths | { path: string };

export const Icon = ({ name }: { name: IconName }) => (
  <svg class="icon" viewBox="0 0 24 24" aria-hidden="true"><path d={typeof name === 'string' ? paths[name] : name.path} /></svg>
);
