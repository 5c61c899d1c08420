import { remembered } from '../core/preferences';

/** How long Undo is offered after Send; 0 sends at once. */
export const undoSeconds = remembered<number>('undoSeconds', 10);
export const plainByDefault = remembered<boolean>('plainText', false);
