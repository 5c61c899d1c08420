// A small chart of values over time. A missing value is a gap, never zero.
import './chart.css';
import { useState } from 'preact/hooks';
import { terms } from '../kit';
import { axisTop, Bars, Lines, type Series } from './plot';
import { t } from './words';

export interface Timeline {
  /** The name of each point. */
  labels: string[];
  /** Shorter names, for the axis. */
  ticks: string[];
}

interface Props {
  title: string;
  hint: string;
  timeline: Timeline;
  series: Series[];
  /** Counts are stacked and summed. Anything else is a line, summarized by its peak. */
  counts?: boolean;
  format: (value: number) => string;
  /** Returns the upper end of the axis for the highest value. */
  top?: (highest: number) => number;
}

const known = ({ values }: Series) => values.filter(value => value !== undefined);
const sum = (values: number[]) => values.reduce((a, b) => a + b, 0);

export function Chart({ title, hint, timeline: { labels, ticks }, series, counts, format, top = axisTop }: Props) {
  const [pointed, setPointed] = useState<number>();
  const last = labels.length - 1;
  const at = pointed === undefined ? undefined : Math.min(pointed, last);
  const show = (value?: number) => (value === undefined ? t.noData : format(value));
  const summary = (s: Series) => (known(s).length ? (counts ? sum(known(s)) : Math.max(...known(s))) : undefined);
  const heights = counts ? labels.map((_, i) => sum(series.map(s => s.values[i] ?? 0))) : series.flatMap(known);
  const max = top(Math.max(0, ...heights));
  const spoken = `${labels[at ?? last]}: ${series.map(s => `${s.name} ${show(s.values[at ?? last])}`).join(', ')}`;
  function point(event: PointerEvent) {
    const box = (event.currentTarget as Element).getBoundingClientRect();
    setPointed(Math.max(0, Math.floor(((event.clientX - box.left) / box.width) * labels.length)));
  }
  return (
    <section class="card chart" aria-label={title}>
      <h2>{title}</h2>
      <p class="muted">{hint}</p>
      <p class="chart-moment">{at === undefined ? (counts ? t.total : t.peak) : labels[at]}</p>
      <ul class="chart-legend">
        {series.map((s, i) => (
          <li key={s.name} data-series={i % 5}>
            {s.name} <b>{show(at === undefined ? summary(s) : s.values[at])}</b>
          </li>
        ))}
      </ul>
      <div class="chart-frame">
        <div class="chart-scale" aria-hidden="true">
          {[max, max / 2, 0].map(value => (
            <span key={value}>{format(value)}</span>
          ))}
        </div>
        <div
          class="chart-plot"
          onPointerMove={point}
          onPointerDown={point}
          onPointerLeave={event => event.pointerType === 'mouse' && setPointed(undefined)}
        >
          <svg viewBox={`0 0 ${labels.length} 100`} preserveAspectRatio="none" aria-hidden="true">
            {at !== undefined && <rect class="chart-cursor" x={at} width={1} height={100} />}
            <path class="chart-grid" d={[0, 50, 100].map(y => `M0 ${y}H${labels.length}`).join('')} />
            {counts ? <Bars series={series} max={max} /> : <Lines series={series} max={max} />}
          </svg>
          {/* An invisible slider gives the keyboard and screen readers what the pointer has. */}
          <input
            type="range"
            min={0}
            max={last}
            value={at ?? last}
            aria-label={title}
            aria-valuetext={spoken}
            onInput={event => setPointed(event.currentTarget.valueAsNumber)}
            onFocus={() => setPointed(at ?? last)}
            onBlur={() => setPointed(undefined)}
          />
        </div>
        <div class="chart-ticks" aria-hidden="true">
          {[0, Math.round(last / 2), last].map(i => (
            <span key={i}>{ticks[i]}</span>
          ))}
        </div>
      </div>
      <Figures title={title} labels={labels} series={series} show={show} />
    </section>
  );
}

function Figures({
  title,
  labels,
  series,
  show,
}: {
  title: string;
  labels: string[];
  series: Series[];
  show: (value?: number) => string;
}) {
  const [open, setOpen] = useState(false);
  const row = (label: string, i: number) => (
    <tr key={i}>
      <th scope="row">{label}</th>
      {series.map(s => (
        <td key={s.name}>
          {s.values[i] === undefined ? (
            <span role="img" aria-label={t.noData}>
              –
            </span>
          ) : (
            show(s.values[i])
          )}
        </td>
      ))}
    </tr>
  );
  return (
    <details onToggle={event => setOpen(event.currentTarget.open)}>
      <summary>{t.asTable}</summary>
      {open && (
        <div class="chart-table">
          <table>
            <caption class="sr-only">{title}</caption>
            <thead>
              <tr>
                <th scope="col">{terms.time}</th>
                {series.map(s => (
                  <th key={s.name} scope="col">
                    {s.name}
                  </th>
                ))}
              </tr>
            </thead>
            <tbody>{labels.map(row).reverse()}</tbody>
          </table>
        </div>
      )}
    </details>
  );
}
