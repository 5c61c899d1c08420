import { words } from '../core/words';

export const t = words('app', {
  notifications: 'Notifications',
  newMailTitle: 'New mail notifications',
  hint: 'Shows the sender and subject of new mail in your inbox on this device, even when webmail is closed.',
  turnOn: 'Turn on notifications',
  turnOff: 'Turn off notifications',
  off: 'Notifications are off on this device.',
  on: 'Notifications are on for this device.',
  waiting: 'Waiting for the browser’s push service to confirm…',
  failed: 'Notifications are not working. Turn them off and on again.',
  lasts:
    'Logging out turns notifications off. They also pause when your session expires, so choose “Stay logged in on this device” when you log in.',
  blocked: 'Notifications are blocked for this site. Allow them in your browser’s settings, and try again.',
  unsupported:
    'This browser cannot show notifications here. On an iPhone or iPad, add webmail to the Home Screen and open it from there.',
  browserCannot:
    'The browser could not turn on notifications. They do not work in a private window, or with a certificate that the browser does not trust. ({1})',
  serverCannot:
    'The mail server could not reach your browser’s push service. Try again later, or tell your administrator.',
  newMail: 'New mail',
  logInToRead: 'Log in to read it.',
  enabled: 'Notifications for new mail are on',
  appTitle: 'Install as an app',
  appHint: 'Webmail opens in its own window, and its icon shows the number of unread messages.',
  install: 'Install app',
  installed: 'You are using the installed app.',
  howTo: 'In your browser’s menu, choose Install or Add to Home Screen. On an iPhone or iPad, tap Share first.',
});
