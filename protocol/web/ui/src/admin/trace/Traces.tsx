import { useEffect, useState } from 'preact/hooks';
import { go, href, route } from '../../core/router';
import { Button, orNone, refresh, SearchField, Show, terms, useRead, type AdminScreen } from '../kit';
import { t as queue } from '../queue/words';
import { Story } from './Story';
import { t } from './words';

const maxTraces = 1000;

function Traces() {
  const what = route.value[1] ?? '';
  const [typed, setTyped] = useState(what);
  useEffect(() => setTyped(what), [what]);
  function search(event: Event) {
    event.preventDefault();
    go('trace', typed.trim());
    refresh();
  }
  return (
    <>
      <form class="row tools" role="search" onSubmit={search}>
        <SearchField label={t.what} value={typed} onValue={setTyped} />
        <Button type="submit" kind="primary">{terms.search}</Button>
      </form>
      {what ? <Found key={what} what={what} /> : <p class="muted">{t.hint}</p>}
    </>
  );
}

function Found({ what }: { what: string }) {
  const [limit, setLimit] = useState(20);
  return (
    <Show of={orNone(useRead('trace', { what, limit }))}>{traces => (
      <>
        {!traces.length && <p class="notice" role="status">{t.unknown}</p>}
        {traces.toReversed().map(trace => (
          <section key={trace.queue_id} class="card stack">
            <h2>{queue.message} <a href={href('queue', trace.queue_id)}>{trace.queue_id}</a></h2>
            <Story trace={trace} />
          </section>
        ))}
        {traces.length >= limit && limit < maxTraces && <Button onClick={() => setLimit(Math.min(maxTraces, limit * 3))}>{t.older}</Button>}
      </>
    )}</Show>
  );
}

export const traceScreen: AdminScreen = { id: 'trace', key: 't', icon: 'search', title: () => t.trace, View: Traces, forDomains: true };
