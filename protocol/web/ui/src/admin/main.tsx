// The administrators' pages: a script of its own, which the mail page never loads.
import '../kit/tokens.css';
import '../kit/base.css';
import '../shell/shell.css';
import { render } from 'preact';
import { followBrand } from '../core/brand';
import { installStyles } from '../core/build';
import '../login/rareForms';
import { me } from './kit';
import { App } from './shell/App';
import { onShortcut } from './shell/shortcuts';

installStyles();
followBrand(() => me.value?.name);
render(<App />, document.getElementById('app')!);
document.addEventListener('keydown', onShortcut);
