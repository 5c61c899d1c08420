// What was asked for, in the words of the screens where it is done.
import { locale, size } from '../../core/format';
import { labelFor, terms, translate } from '../kit';
import { actions, directions, encryptions, fields, ways } from '../policies/words';
import { actionNames } from '../queue/words';
import { auditedField } from '../resources/described';
import { fieldNames, t } from './words';

const secondsOfDay = 86_400;

const choicesOf = (field: string) =>
  new Map(Object.entries({ action: { ...actions, ...actionNames }, direction: directions, field: fields, kind: ways, tls: encryptions })).get(field);

function valueOf(field: string, value: unknown): string {
  if (Array.isArray(value)) return value.map(item => valueOf(field, item)).join(', ');
  if (value && typeof value === 'object') return `(${describe(value) || terms.none})`;
  if (typeof value === 'boolean') return value ? terms.yes : terms.no;
  if (typeof value === 'number' && value > 0) {
    if (field.endsWith('_bytes')) return size(value);
    if (field === 'valid_seconds') return (value / secondsOfDay).toLocaleString(locale.value);
  }
  return labelFor(choicesOf(field) ?? {}, String(value ?? ''));
}

const fieldName = (method: string, field: string) =>
  translate(auditedField(method, field)?.label, fieldNames[`${method}.${field}`] ?? labelFor(fieldNames, field));

export const describe = (details: object, method = '') =>
  Object.entries(details).map(([field, value]) => `${fieldName(method, field)}: ${valueOf(field, value) || t.empty}`).join(' · ');
