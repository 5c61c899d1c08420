// The control for each type of setting. All of them take and give the value as the API writes it.
import type { ComponentType } from 'preact';
import { useState } from 'preact/hooks';
import { languageName, languages } from '../../core/catalogues';
import { locale } from '../../core/format';
import { terms, verbatim } from '../kit';
import type { Entry } from './entries';
import { durations, formatQuantity, parseQuantity, type Scale, sizes, spellOut } from './units';
import { choices, t } from './words';

interface Props {
  setting: Entry;
  value: string;
  onValue: (value: string) => void;
  /** For the main element: they tie it to the label, the help and the error. */
  attributes: { id?: string; 'aria-label'?: string; 'aria-invalid'?: boolean; 'aria-describedby'?: string };
}

type Options = [value: string, text: string][];

/** Keeps what the user has entered for as long as it stands for `value`, so that typing is not reformatted. */
function useEntered<E>(
  { value, onValue }: Props,
  parse: (value: string) => E,
  format: (entered: E) => string,
): [E, (entered: E) => void] {
  const [last, setLast] = useState<E>();
  function enter(entered: E) {
    setLast(entered);
    onValue(format(entered));
  }
  return [last !== undefined && format(last) === value ? last : parse(value), enter];
}

const Choice = ({ value, onValue, attributes, options }: Omit<Props, 'setting'> & { options: Options }) => (
  <select class="input" {...attributes} value={value} onChange={event => onValue(event.currentTarget.value)}>
    {options.map(([option, text]) => (
      <option key={option} value={option}>
        {text}
      </option>
    ))}
  </select>
);

const Text = ({ value, onValue, attributes, ...rest }: Omit<Props, 'setting'> & { more?: object }) => (
  <input
    class="input"
    {...verbatim}
    {...attributes}
    {...rest.more}
    value={value}
    onInput={event => onValue(event.currentTarget.value)}
  />
);

const Switch = ({ value, onValue, attributes }: Props) => (
  <span class="row">
    <button
      type="button"
      class="switch"
      role="switch"
      aria-checked={value === 'yes'}
      {...attributes}
      onClick={() => onValue(value === 'yes' ? 'no' : 'yes')}
    />
    <span aria-hidden="true">{value === 'yes' ? t.on : t.off}</span>
  </span>
);

const decimal = { type: 'number', min: 0, step: 'any' };

function Amount({ scale, ...props }: Props & { scale: Scale }) {
  const [quantity, enter] = useEntered(
    props,
    text => parseQuantity(text, scale),
    entered => formatQuantity(entered, scale),
  );
  const units = Object.keys(scale.factors)
    .reverse()
    .filter((unit, i) => i > 0 || unit === quantity.unit);
  return (
    <span class="row">
      <Text
        attributes={props.attributes}
        more={{ ...decimal, required: true }}
        value={quantity.amount}
        onValue={amount => enter({ ...quantity, amount })}
      />
      <Choice
        attributes={{ 'aria-label': t.unit }}
        options={units.map(unit => [unit, scale.name(unit, 2)])}
        value={quantity.unit}
        onValue={unit => enter({ ...quantity, unit })}
      />
    </span>
  );
}

function List(props: Props) {
  const items = (text: string) =>
    text
      .split(/[\n,]/)
      .map(item => item.trim())
      .filter(Boolean);
  const [text, enter] = useEntered(
    props,
    value => items(value).join('\n'),
    entered => items(entered).join(', '),
  );
  const rows = Math.min(8, Math.max(2, text.split('\n').length));
  return (
    <textarea
      class="input"
      {...verbatim}
      {...props.attributes}
      rows={rows}
      placeholder={terms.onePerLine}
      value={text}
      onInput={event => enter(event.currentTarget.value)}
    />
  );
}

const Score = ({ value, onValue, attributes }: Props) => (
  <Text
    attributes={attributes}
    more={{ ...decimal, placeholder: t.off }}
    value={value === 'off' ? '' : value}
    onValue={score => onValue(score || 'off')}
  />
);

const languageNames = (value: string) => value.split(', ').map(languageName).join(', ');

function Languages(props: Props) {
  const pairs = languages.flatMap(first =>
    languages.filter(other => other !== first).map(second => `${first}, ${second}`),
  );
  return (
    <Choice
      {...props}
      options={[...new Set([...languages, ...pairs, props.value])].map(value => [value, languageNames(value)])}
    />
  );
}

function TimeZone(props: Props) {
  // Browsers list this zone under its former name, Asia/Saigon.
  const zones = new Set(['UTC', 'Asia/Ho_Chi_Minh', ...Intl.supportedValuesOf('timeZone')]);
  return (
    <>
      <Text {...props} more={{ list: 'time-zones' }} />
      <datalist id="time-zones">
        {[...zones].map(zone => (
          <option key={zone} value={zone} />
        ))}
      </datalist>
    </>
  );
}

const weekdays = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'];

/** 1 January 2024 was a Monday. */
const weekdayName = (i: number) => new Date(2024, 0, 1 + i).toLocaleDateString(locale.value, { weekday: 'long' });

const scheduleExamples = {
  off: 'off',
  daily: '02:00',
  weekly: 'sun 02:00',
  interval: 'every 12h',
  custom: '02:00, 14:00',
};
type ScheduleKind = keyof typeof scheduleExamples;

function scheduleKind(value: string): ScheduleKind {
  if (value === 'off') return 'off';
  if (value.startsWith('every ')) return 'interval';
  if (/^\d\d:\d\d$/.test(value)) return 'daily';
  return /^[a-z]{3} \d\d:\d\d$/.test(value) ? 'weekly' : 'custom';
}

function Schedule(props: Props) {
  const [{ kind, text }, enter] = useEntered(
    props,
    text => ({ kind: scheduleKind(text), text }),
    entered => entered.text,
  );
  const onValue = (text: string) => enter({ kind, text });
  const [first, second] = text.split(' ');
  const time = { attributes: { 'aria-label': terms.time }, more: { type: 'time', required: true } };
  return (
    <>
      <Choice
        attributes={props.attributes}
        options={Object.keys(scheduleExamples).map(kind => [kind, t[kind as ScheduleKind]])}
        value={kind}
        onValue={kind => enter({ kind: kind as ScheduleKind, text: scheduleExamples[kind as ScheduleKind] })}
      />
      {kind === 'daily' && <Text {...time} value={text} onValue={onValue} />}
      {kind === 'weekly' && (
        <span class="row">
          <Choice
            attributes={{ 'aria-label': t.day }}
            options={weekdays.map((day, i) => [day, weekdayName(i)])}
            value={first}
            onValue={day => onValue(`${day} ${second}`)}
          />
          <Text {...time} value={second} onValue={at => onValue(`${first} ${at}`)} />
        </span>
      )}
      {kind === 'interval' && (
        <Amount
          {...props}
          attributes={{ 'aria-label': t.every }}
          scale={durations}
          value={second}
          onValue={every => onValue(`every ${every}`)}
        />
      )}
      {kind === 'custom' && <Text attributes={{ 'aria-label': t.times }} value={text} onValue={onValue} />}
    </>
  );
}

const choiceName = (setting: Entry, value: string) => choices[`${setting.name}.${value}`] ?? value;

const byType: Record<string, ComponentType<Props>> = {
  'yes or no': Switch,
  choice: props => (
    <Choice
      {...props}
      options={(props.setting.choices ?? [props.value]).map(value => [value, choiceName(props.setting, value)])}
    />
  ),
  duration: props => <Amount {...props} scale={durations} />,
  size: props => <Amount {...props} scale={sizes} />,
  number: props => <Text {...props} more={{ inputMode: 'numeric' }} />,
  score: Score,
  languages: Languages,
  'time zone': TimeZone,
  schedule: Schedule,
};

/** The types of lists have plural names, such as "networks" and "addresses with ports". */
export function Control(props: Props) {
  const Chosen = byType[props.setting.type] ?? (props.setting.type.endsWith('s') ? List : Text);
  return <Chosen {...props} />;
}

/** Returns a value or a range of a setting in words. */
export function inWords(setting: Entry, text: string): string {
  if (!text) return t.empty;
  if (setting.type === 'yes or no') return text === 'yes' ? t.on : t.off;
  if (setting.type === 'choice') return choiceName(setting, text);
  if (setting.type === 'languages') return languageNames(text);
  if (setting.type === 'duration') return spellOut(text, durations);
  if (setting.type === 'size') return spellOut(text, sizes);
  return text === 'off' ? t.off : text;
}
