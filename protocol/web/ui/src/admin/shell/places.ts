import { effect } from '@preact/signals';
import { href, route } from '../../core/router';
import { maySee, me } from '../kit';
import { screens } from '../screens';

export const myScreens = (among = screens()) => (me.value ? among.filter(maySee) : []);

// The bare address stands for the first screen, and leaves no step of its own for Back to get stuck at.
effect(() => {
  const [first] = myScreens();
  if (!first || route.value[0]) return;
  history.replaceState(null, '', href(first.id));
  route.value = [first.id];
});
