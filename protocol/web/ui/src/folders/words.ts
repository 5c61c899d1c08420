import { words } from '../core/words';

export const t = words('folders', {
  folders: 'Folders',
  create: 'New folder',
  createInside: 'New subfolder',
  createNamed: 'Create “{1}”',
  edit: 'Rename or move',
  share: 'Share',
  name: 'Name',
  parent: 'Parent folder',
  top: '(top level)',
  find: 'Find a folder',
  options: 'Options for {1}',
  children: 'Subfolders of {1}',
  unread: 'unread',
  allRead: 'Mark all as read',
  empty: 'Empty folder',
  badName: 'Enter a folder name that does not contain “/”.',
  taken: 'A folder named “{1}” already exists here.',
  hasChildren: 'Move or delete its subfolders first.',
  reallyDelete: 'Delete the folder “{1}”?',
  toTrash:
    ['{1} message in this folder will be moved to Trash.', '{1} messages in this folder will be moved to Trash.'],
  deleted: 'Folder deleted',
  moved: 'Folder moved',
  unshared: 'This folder is no longer shared with you.',
});
