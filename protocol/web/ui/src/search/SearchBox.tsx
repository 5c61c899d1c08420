import './search.css';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { go, route } from '../core/router';
import { words } from '../core/words';
import { IconButton } from '../kit/Button';
import { Menu } from '../kit/Menu';

const t = words('search', {
  search: 'Search mail',
  submit: 'Search',
  clear: 'Clear search',
  narrow: 'Search by…',
});

const choices = words('search.operators', {
  'from:': 'From',
  'to:': 'To',
  'subject:': 'Subject',
  'has:attachment': 'Has attachment',
  'filename:': 'Attachment name',
  'label:': 'Label',
  'is:unread': 'Unread',
  'newer_than:7d': 'Last 7 days',
  'older_than:1y': 'Older than a year',
  'larger:5M': 'Larger than 5 MB',
  'in:anywhere': 'Include Junk and Trash',
});

/** The field is left alone while the user types, as Vietnamese keyboards need it. */
export function SearchBox() {
  const field = useRef<HTMLInputElement>(null);
  const current = route.value[0] === 'search' ? (route.value[1] ?? '') : '';
  useLayoutEffect(() => void (field.current!.value = current), [current]);

  function search(event?: Event) {
    event?.preventDefault();
    const text = field.current!.value.trim();
    go(...(text ? ['search', text] : ['mail', 'inbox']));
    document.querySelector('main')!.focus();
  }

  function add(term: string) {
    field.current!.value = `${field.current!.value} ${term}`.trim();
    if (term.endsWith(':')) field.current!.focus();
    else search();
  }

  const terms = Object.keys(choices) as (keyof typeof choices)[];
  return (
    <form class="search-box" role="search" onSubmit={search}>
      <IconButton type="submit" icon="search" label={t.submit} tabIndex={-1} />
      <input ref={field} aria-label={t.search} placeholder={t.search} enterkeyhint="search" autocomplete="off" autocapitalize="off" spellcheck={false} />
      {current && <IconButton icon="close" label={t.clear} onClick={() => go('mail', 'inbox')} />}
      <Menu icon="down" label={t.narrow} items={terms.map(term => ({ label: choices[term], run: () => add(term) }))} />
    </form>
  );
}
