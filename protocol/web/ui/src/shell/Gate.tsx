import { stalled } from '../core/http';
import { useModal } from '../kit/Dialog';
import { Login } from '../login/Login';
import { Brand } from './frame';
import { LanguageButtons } from './LanguageButtons';
import { t } from './words';

/** The login form. It covers the page instead of replacing it, so that what was being written is still there afterwards. */
export function Gate({ user }: { user?: string }) {
  const stayOpen = (dialog: HTMLDialogElement) => dialog.isConnected && dialog.showModal();
  return (
    <dialog ref={useModal()} class="gate" aria-label={t.logIn} onCancel={event => event.preventDefault()} onClose={event => stayOpen(event.currentTarget)}>
      <div class="gate-content">
        <Brand />
        <div class="card stack"><Login user={user} /></div>
        {stalled.value > 0 && <p class="notice warning" role="alert">{t.stalled}</p>}
        <LanguageButtons />
      </div>
    </dialog>
  );
}
