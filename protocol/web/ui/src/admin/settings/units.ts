// Durations and sizes: between the API's text ("36h", "50MiB") and a number with a unit.
import { locale } from '../../core/format';

export interface Scale {
  /** Each unit in multiples of the last one, largest first. */
  factors: Record<string, number>;
  /** The unit in which zero is shown. */
  usual: string;
  name: (unit: string, amount: number) => string;
}

const timeUnits: Record<string, string> = { d: 'day', h: 'hour', m: 'minute', s: 'second', ms: 'millisecond' };

export const durations: Scale = {
  factors: { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1000, ms: 1 },
  usual: 's',
  name: (unit, amount) =>
    new Intl.NumberFormat(locale.value, { style: 'unit', unit: timeUnits[unit], unitDisplay: 'long' })
      .formatToParts(amount)
      .find(part => part.type === 'unit')?.value ?? unit,
};

export const sizes: Scale = {
  factors: { TiB: 2 ** 40, GiB: 2 ** 30, MiB: 2 ** 20, KiB: 2 ** 10, B: 1 },
  usual: 'MiB',
  name: unit => unit,
};

export interface Quantity {
  amount: string;
  unit: string;
}

/** Reads "1h30m" as 90 minutes: the largest unit that gives a whole number. */
export function parseQuantity(text: string, { factors, usual }: Scale): Quantity {
  const parts = [...text.matchAll(/([\d.]+)([a-z]+)/gi)];
  const total = Math.round(parts.reduce((sum, [, amount, unit]) => sum + Number(amount) * (factors[unit] ?? 0), 0));
  const unit = (total && Object.keys(factors).find(unit => total % factors[unit] === 0)) || usual;
  return { amount: String(total / factors[unit]), unit };
}

/** The API takes no fraction of a day or of a size unit, so a fraction is sent in the smallest unit. */
export function formatQuantity({ amount, unit }: Quantity, { factors }: Scale): string {
  if (/^\d*$/.test(amount)) return amount + unit;
  return `${Math.round(Number(amount) * factors[unit])}${Object.keys(factors).at(-1)}`;
}

/** Spells out the quantities in a text, such as the range "1h to 30d". */
export const spellOut = (text: string, scale: Scale) =>
  text.replace(/\b(\d+(ms|[dhms]|[KMGT]iB|B))+\b/g, found => {
    const { amount, unit } = parseQuantity(found, scale);
    return amount === '0' ? amount : `${amount} ${scale.name(unit, Number(amount))}`;
  });
