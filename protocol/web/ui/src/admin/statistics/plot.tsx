// The shapes of a chart, in a box that is one unit wide per point and 100 units high.

export interface Series {
  name: string;
  values: (number | undefined)[];
}

interface Props {
  series: Series[];
  max: number;
}

/** Returns a round number of at least `highest`, whose half is round too. */
export function axisTop(highest: number, least = 2): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(highest, least)));
  return power * ([1, 2, 4, 6, 8].find(step => step * power >= Math.max(highest, least)) ?? 10);
}

export function Bars({ series, max }: Props) {
  const floor = series[0].values.map(() => 100);
  function bar(value: number | undefined, x: number) {
    if (!value) return '';
    const height = (value / max) * 100;
    floor[x] -= height;
    return `M${x + 0.12} ${floor[x]}h.76v${height}h-.76z`;
  }
  const gaps = series[0].values.map((value, x) => (value === undefined ? `M${x} 0h1v100h-1z` : '')).join('');
  return (
    <>
      <path class="chart-gap" d={gaps} />
      {series.map((s, i) => (
        <path key={s.name} class="chart-bars" data-series={i % 5} d={s.values.map(bar).join('')} />
      ))}
    </>
  );
}

export function Lines({ series, max }: Props) {
  const place = (value: number, x: number) => `${x + 0.5} ${100 - (value / max) * 100}`;
  const line = ({ values }: Series) =>
    values
      .map((value, x) => (value === undefined ? '' : `${values[x - 1] === undefined ? 'M' : 'L'}${place(value, x)}`))
      .join('');
  // A value between two gaps has no line, so every value gets a dot.
  const dots = ({ values }: Series) =>
    values.map((value, x) => (value === undefined ? '' : `M${place(value, x)}h.001`)).join('');
  return (
    <>
      {series.map((s, i) => (
        <g key={s.name} class="chart-line" data-series={i % 5}>
          <path d={line(s)} />
          <path d={dots(s)} stroke-width={5} />
        </g>
      ))}
    </>
  );
}
