// The resources that the server describes (see package internal/resource).
import { signal } from '@preact/signals';
import type { ResourceField as Field, ResourceResource as Resource, ResourceVerb as Verb } from '../api.gen';
import { change, type Method, translate } from '../kit';

export type { Field, Resource };

/** An object or a request, by the names of its fields. */
export type Values = Record<string, unknown>;

export const resources = signal<Resource[]>([]);

export const fieldsOf = (resource?: Resource) => resource?.fields ?? [];

const writesOf = ({ add, set, remove }: Resource) => (add ? [add, set, remove] : [set, remove]);

export const send = (verb: Verb, request: Values) => change(verb.method as Method, request) as Promise<Values>;

export const keysOf = (resource: Resource, row: Values): Values =>
  Object.fromEntries(fieldsOf(resource).flatMap(f => (f.key ? [[f.name, row[f.name]]] : [])));

export const choiceLabel = (f: Field | undefined, value: unknown) =>
  translate(f?.choices?.find(choice => choice.value === value)?.label, String(value ?? ''));

export const nameOf = (resource: Resource, row: Values) =>
  fieldsOf(resource)
    .flatMap(f => (f.key ? choiceLabel(f, row[f.name]) : []))
    .join(' ');

/** The audit log's wording of the methods. */
export const methodLabels = () =>
  Object.fromEntries(resources.value.flatMap(writesOf).map(verb => [verb.method, translate(verb.label)]));

export const auditedField = (method: string, name: string) =>
  fieldsOf(resources.value.find(r => writesOf(r).some(verb => verb.method === method))).find(f => f.name === name);
