// The second script: all that the first screen does not need.
import './main';
import type { Parts } from './core/parts';

// Reading, and the frame of the settings.
import { Reader } from './reader/Reader';
import { generalSettings } from './settings/General';
import { Settings } from './settings/Settings';

// Writing.

// Rules.
import { filterSettings } from './filters/Filters';
import { quarantineScreen } from './quarantine/Quarantine';
import { vacationSettings } from './vacation/Vacation';

// The account.
import { forwardingSettings } from './security/Forwarding';
import { securitySettings } from './security/Security';

export const parts: Parts = {
  // Reading.
  Reader,
  Settings,

  // Writing.

  settings: [
    generalSettings,

    // Writing.

    // Rules.
    filterSettings,
    vacationSettings,

    // The account.
    forwardingSettings,
    securitySettings,
  ],
  screens: [
    // Rules.
    quarantineScreen,

    // Writing.
  ],
};
