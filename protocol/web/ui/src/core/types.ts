// The objects of RFC 8620 and RFC 8621, as far as the page reads them.

export interface Session {
  username: string;
  state: string;
  capabilities: Record<string, Record<string, unknown>>;
  accounts: Record<string, { name: string; accountCapabilities: Record<string, Record<string, unknown>> }>;
  primaryAccounts: Record<string, string>;
}

export interface Address {
  name?: string | null;
  email: string;
}

export interface Mailbox {
  id: string;
  name: string;
  parentId: string | null;
  role: string | null;
  totalEmails: number;
  unreadEmails: number;
  /** Only shared mailboxes have it. The user has all rights in their own. */
  myRights?: Record<Right, boolean>;
}

export type Right = 'mayReadItems' | 'mayAddItems' | 'mayRemoveItems' | 'maySetSeen' | 'maySetKeywords' | 'mayCreateChild' | 'mayRename' | 'mayDelete';

export interface Thread {
  id: string;
  emailIds: string[];
}

/** Where an email lies and how it is marked: all that can change of it. */
export interface EmailState {
  id: string;
  threadId: string;
  mailboxIds: Record<string, boolean>;
  keywords: Record<string, boolean>;
}

export interface EmailSummary extends EmailState {
  from: Address[] | null;
  to: Address[] | null;
  subject: string | null;
  receivedAt: string;
  preview: string;
  hasAttachment: boolean;
}

export interface Email extends EmailSummary {
  blobId: string;
  size: number;
  cc: Address[] | null;
  bcc: Address[] | null;
  sender: Address[] | null;
  replyTo: Address[] | null;
  sentAt: string | null;
  messageId: string[] | null;
  inReplyTo: string[] | null;
  references: string[] | null;
  htmlBody: BodyPart[];
  textBody: BodyPart[];
  attachments: BodyPart[];
  bodyValues: Record<string, { value: string; isTruncated: boolean }>;
}

export interface BodyPart {
  partId: string;
  blobId: string;
  type: string;
  size: number;
  name: string | null;
  charset: string | null;
  cid: string | null;
  disposition: string | null;
}

/** A file of a message that is being written. */
export interface Attachment {
  key: string;
  name: string;
  type: string;
  size: number;
  charset?: string | null;
  /** Only images in the text have one. */
  cid?: string;
  /** Missing for as long as the server does not have the file. */
  blobId?: string;
}

export interface GetResult<T> {
  state: string;
  list: T[];
  notFound: string[];
}

export interface QueryResult {
  ids: string[];
  position: number;
  total: number;
  queryState: string;
}

export interface Problem {
  type: string;
  description?: string;
  /** 'bodyUnavailable': only the content of a message cannot be read now. */
  cause?: string;
  properties?: string[];
  existingId?: string;
  reasons?: Record<string, string>;
  /** The line of a Sieve script that has the error. */
  line?: number;
}

export interface SetResult<T = { id: string }> {
  newState: string;
  created?: Record<string, T> | null;
  updated?: Record<string, Partial<T> | null> | null;
  destroyed?: string[] | null;
  notCreated?: Record<string, Problem> | null;
  notUpdated?: Record<string, Problem> | null;
  notDestroyed?: Record<string, Problem> | null;
}
