import { words } from '../core/words';

export const files = words('contacts.files', {
  transfer: 'Import and export',
  import: 'Import contacts',
  importHint:
    'Choose a vCard (.vcf) or CSV file from Outlook, Google, Thunderbird, a phone or a spreadsheet. Contacts that you already have stay as they are.',
  file: 'Choose file',
  importing: 'Importing… {1}%',
  added: ['{1} contact added.', '{1} contacts added.'],
  existing: ['{1} was already in your contacts.', '{1} were already in your contacts.'],
  omittedPhotos: ['{1} photo was too large to keep.', '{1} photos were too large to keep.'],
  unexportedPhotos: ['{1} photo did not fit into the file.', '{1} photos did not fit into the file.'],
  failures: ['{1} contact could not be added:', '{1} contacts could not be added:'],
  badDate: 'Line {1}: The birthday “{2}” is not a valid date. It is kept in the note.',
  badCardDate: 'Line {1}: The birthday “{2}” is not a valid vCard date. It is kept, but may not be shown.',
  ambiguousDate: 'Line {1}: The birthday “{2}” does not show which number is the month. It is kept in the note.',
  badAddress: 'Line {1}: “{2}” is not an email address. It is kept in the note.',
  skippedRow: 'Line {1}: “{2}” has no name, email address or phone number. It was not imported.',
  moreWarnings: 'Line {1}: Further warnings are not listed.',
  exportVCard: 'Export as vCard',
  exportCSV: 'Export as CSV',
  empty: 'The file contains no contacts.',
  encoding: 'The character encoding of this file is not recognized. Save it as UTF-8 and try again.',
  format:
    'This is not a vCard file, or a CSV file with column headings such as Name and Email. Save an Excel workbook as CSV UTF-8 first.',
  tooLarge: 'The file is too large. The limit is 20 MB and 10,000 contacts.',
  quote: 'A quotation mark in line {1} is not closed. Nothing was imported.',
  incomplete: 'The contact that begins in line {1} is incomplete. Nothing was imported.',
});
