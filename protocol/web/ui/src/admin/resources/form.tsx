// The default form of a resource.
import { common } from '../../core/words';
import { AddressFields, chosenAddress, domainChoices } from '../domains/address';
import {
  addressesOf,
  addressLines,
  askForm,
  type Binder,
  Checkbox,
  listOf,
  ofAll,
  Select,
  showOnce,
  TextArea,
  TextField,
  translate,
  verbatim,
} from '../kit';
import { type Field, fieldsOf, keysOf, nameOf, type Resource, send, type Values } from './described';
import { t } from './words';

/** What is typed into the form, by field. */
type Texts = Record<string, string>;

const isNumber = (f: Field) => f.type === 'int' || f.type === 'uint64';

function textOf(f: Field, value: unknown): string {
  if (f.type === 'bool') return String(!!value);
  if (hasAddresses(f)) return addressLines((value as string[] | undefined) ?? []);
  return Array.isArray(value) ? value.join(', ') : String(value ?? '');
}

const hasAddresses = (f: Field) => f.type === 'list' && (f.format === 'address' || f.format === 'any-address');

async function parse(f: Field, text: string): Promise<unknown> {
  if (hasAddresses(f)) return addressesOf(text);
  if (f.type === 'bool') return text === 'true';
  if (f.type === 'list') return f.format ? listOf(text) : text.split(',').flatMap(entry => entry.trim() || []);
  if (isNumber(f)) return Number(text);
  return f.format === 'lines' ? text : text.trim().normalize();
}

const byName = <T,>(fields: Field[], value: (f: Field) => T) => Object.fromEntries(fields.map(f => [f.name, value(f)]));

const parseAll = async (fields: Field[], texts: Texts): Promise<Values> =>
  Object.fromEntries(await Promise.all(fields.map(async f => [f.name, await parse(f, texts[f.name])])));

const optionsOf = (f: Field) => (f.choices ?? []).map((c): [string, string] => [c.value, translate(c.label)]);

function Input({ f, field, editing }: { f: Field; field: Binder<Texts>; editing?: boolean }) {
  const keeps = editing && f.secret;
  const hint = keeps ? t.keep : translate(f.hint, f.type === 'list' && !f.choices ? t.commas : '');
  const props = { label: translate(f.label), hint, ...field(f.name) };
  const required = !keeps && (f.required || f.key || !!f.default);
  if (hasAddresses(f)) return <TextArea rows={2} required={required} {...verbatim} {...props} />;
  if (f.type === 'bool')
    return <Checkbox {...props} value={props.value === 'true'} onValue={on => props.onValue(String(on))} />;
  if (f.choices && f.type === 'list') {
    const chosen = listOf(props.value);
    const toggle = (value: string) => (on: boolean) =>
      props.onValue((on ? [...chosen, value] : chosen.filter(other => other !== value)).join(', '));
    return (
      <fieldset>
        <legend>{props.label}</legend>
        {hint && <small class="muted">{hint}</small>}
        {optionsOf(f).map(([value, label]) => (
          <Checkbox key={value} label={label} value={chosen.includes(value)} onValue={toggle(value)} />
        ))}
      </fieldset>
    );
  }
  if (f.choices) return <Select {...props} options={f.default ? optionsOf(f) : [['', ''], ...optionsOf(f)]} />;
  if (isNumber(f)) return <TextField {...props} required={required} type="number" min={0} max={f.max} />;
  const Text = f.format === 'lines' || f.add_only ? TextArea : TextField;
  return <Text {...props} required={required} {...verbatim} />;
}

/** Asks for the first key. The text fills `local`, and the selection `domain`. */
function KeyInput({ f, field, domains }: { f: Field; field: Binder<Texts>; domains: string[] }) {
  const label = translate(f.label);
  if (f.format === 'new-address') return <AddressFields field={field} domains={domains} />;
  if (f.format === 'domain')
    return <Select label={label} options={domains.map(name => [name, name])} {...field('domain')} />;
  return (
    <>
      {f.choices && ofAll() && (
        <Select label={label} options={[['', t.members], ...optionsOf(f)]} {...field('domain')} />
      )}
      {!field('domain').value && (
        <TextField label={f.choices ? t.name : label} required {...verbatim} {...field('local')} />
      )}
    </>
  );
}

export async function add(resource: Resource, existing: Values[]) {
  const [key, ...inputs] = fieldsOf(resource).filter(f => !f.read_only);
  const verb = resource.add ?? resource.set;
  const domains = key.format === 'new-address' || key.format === 'domain' ? await domainChoices() : [];
  const answer = await askForm<Texts, Values>({
    title: translate(verb.label),
    action: common.add,
    initial: { 'key-local': '', 'key-domain': domains[0] ?? '', ...byName(inputs, f => f.default ?? '') },
    fields: field => (
      <>
        <KeyInput f={key} field={name => field(`key-${name}`)} domains={domains} />
        {inputs.map(f => (
          <Input key={f.name} f={f} field={field} />
        ))}
      </>
    ),
    async submit({ 'key-local': local, 'key-domain': domain, ...texts }) {
      const name =
        key.format === 'new-address' ? chosenAddress({ local, domain }) : domain || local.trim().toLowerCase();
      // "set" may find an object that is newer than the list, or spelled differently: empty fields must not erase it.
      const given = inputs.filter(f => resource.add || !f.kept || texts[f.name]);
      const request = { [key.name]: name, ...(await parseAll(given, texts)) };
      if (existing.some(row => nameOf(resource, row) === nameOf(resource, request))) throw new Error(t.exists);
      return send(verb, request);
    },
  });
  for (const f of fieldsOf(resource)) {
    if (f.secret && answer?.[f.name]) await showOnce(translate(f.label), '', String(answer[f.name]));
  }
}

/** Sends only what was changed, so that it undoes neither a concurrent change nor what the list does not show. */
export function edit(resource: Resource, row: Values) {
  const inputs = fieldsOf(resource).filter(f => !f.read_only && !f.key && !f.add_only);
  const initial = byName(inputs, f => textOf(f, row[f.name]));
  return askForm({
    title: nameOf(resource, row),
    initial,
    fields: field => inputs.map(f => <Input key={f.name} f={f} field={field} editing />),
    async submit(texts) {
      const changed = inputs.filter(f => !f.kept || texts[f.name] !== initial[f.name]);
      return send(resource.set, { ...keysOf(resource, row), ...(await parseAll(changed, texts)) });
    },
  });
}
