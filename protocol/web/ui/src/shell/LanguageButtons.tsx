import { languageName, languages } from '../core/catalogues';
import { language } from '../core/preferences';
import { Button } from '../kit/Button';

function choose(chosen: string) {
  language.value = chosen;
}

/** Shows a button for each language other than the current one. */
export function LanguageButtons() {
  const others = languages.filter(other => other !== language.value);
  // The position is the key, so that the focus stays on the button when its language changes.
  return others.map((other, position) => (
    <Button key={others.length - position} kind="quiet" lang={other} onClick={() => choose(other)}>
      {languageName(other)}
    </Button>
  ));
}
