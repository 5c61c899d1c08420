// Settings as the forms show them. Their types, ranges and descriptions come from the node.
import { fold } from '../../core/format';
import type { Setting } from '../api.gen';
import { translate } from '../kit';
import { groupOf } from './groups';
import { labels } from './labels';
import { titles } from './words';

export interface Entry extends Setting {
  storedName: string;
  group: string;
}

/** Returns the settings in their standard spelling, which older nodes do not send, and in display order. */
export function entriesOf(settings: Setting[]): Entry[] {
  const order = Object.keys(labels);
  const place = ({ name }: Entry) => (order.includes(name) ? order.indexOf(name) : order.length);
  const standard = (s: Setting): Entry => ({
    ...s,
    storedName: s.name,
    name: s.standard_name || s.name,
    value: s.standard_value || s.value,
    default: s.standard_default || s.default,
    type: s.standard_type || s.type,
    group: groupOf(s.standard_name || s.name),
  });
  return settings.map(standard).sort((a, b) => place(a) - place(b));
}

/** A newer node may have a setting for which this page has no label. */
export const labelOf = (name: string) => labels[name] ?? name.replace(/[._]/g, ' ');

export const helpOf = (s: Entry) => translate(s.doc_message, s.doc);

/** Reports whether a text has every word of a query, whatever the case and the diacritics. */
export function hasWords(text: string, query: string): boolean {
  const folded = fold(text);
  return fold(query)
    .split(/\s+/)
    .every(word => folded.includes(word));
}

/** Includes the English description, because administrators often know the English term. */
export const searchText = (s: Entry) =>
  [labelOf(s.name), s.name, s.storedName, titles[s.group], helpOf(s), s.doc].join(' ');
