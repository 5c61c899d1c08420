import { words } from '../core/words';

export const t = words('labels', {
  labels: 'Labels',
  create: 'New label',
  createNamed: 'Create label “{1}”',
  edit: 'Edit label',
  name: 'Label name',
  color: 'Color',
  options: 'Options for label {1}',
  apply: 'Apply',
  labelAs: 'Label as…',
  find: 'Find or create a label',
  changed: ['Updated the labels of {1} message', 'Updated the labels of {1} messages'],
  badName: 'Enter a name without quotation marks (").',
  taken: 'The label “{1}” already exists.',
  tooMany: 'You cannot create any more labels. Delete a label first.',
  reallyDelete: 'Delete the label “{1}”?',
  deleteEffect: 'The label is removed from all your messages. The messages are not deleted.',
  deleted: 'Label deleted',
});

export const colorNames = words('labels.colors', {
  red: 'Red',
  orange: 'Orange',
  yellow: 'Yellow',
  green: 'Green',
  teal: 'Teal',
  blue: 'Blue',
  purple: 'Purple',
  pink: 'Pink',
  gray: 'Gray',
});

export const standardNames = words('labels.standard', {
  important: 'Important',
  work: 'Work',
  personal: 'Personal',
  todo: 'To do',
  later: 'Later',
});
