// The user's choices for the list and the reading pane.
import { computed } from '@preact/signals';
import { media, phone, remembered } from '../core/preferences';

export type AfterAction = 'next' | 'previous' | 'list';
export type Density = 'comfortable' | 'standard' | 'compact';
export type ReadingPane = 'right' | 'below' | 'off';

/** What to show after the open conversation is archived, deleted or moved. */
export const afterAction = remembered<AfterAction>('afterAction', 'next');
export const density = remembered<Density>('density', 'standard');
export const readingPane = remembered<ReadingPane>('readingPane', 'right');

/** The list's share of the width or height, in percent, for each position of the reading pane. */
export const defaultListShare = 38;
export const listShare = {
  right: remembered('listWidth', defaultListShare),
  below: remembered('listHeight', defaultListShare),
};

const narrow = media('(max-width: 1100px)');

/** Where the reading pane is, given the room on this screen. */
export const panePosition = computed(() =>
  phone.value || (narrow.value && readingPane.value === 'right') ? 'off' : readingPane.value,
);

const remPixels = Number.parseFloat(getComputedStyle(document.documentElement).fontSize);
/** In rem: on a desktop, and on a phone, where rows must be high enough for a finger. */
const rowHeights = { comfortable: [5.25, 5.25], standard: [3.375, 3.875], compact: [2.25, 3] };

/** In pixels. It follows the size of text that the user has chosen. */
export const rowHeight = computed(() => Math.round(rowHeights[density.value][phone.value ? 1 : 0] * remPixels));
