// The user's choices for the list and the reading pane.
import { remembered } from '../core/preferences';

export type AfterAction = 'next' | 'previous' | 'list';

/** What to show after the open conversation is archived, deleted or moved. */
export const afterAction = remembered<AfterAction>('afterAction', 'next');
