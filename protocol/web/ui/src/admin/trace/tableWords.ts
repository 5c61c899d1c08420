import { words } from '../../core/words';

export const t = words('admin.traces', {
  search: 'Address, domain, IP address, Message-ID or queue ID',
  sender: 'Sender',
  recipient: 'Recipient',
  outcome: 'Outcome',
  notAccepted: 'Rejected or deferred',
  anyTime: 'Any time',
  lastHour: 'Last hour',
  lastDay: 'Last 24 hours',
  lastWeek: 'Last 7 days',
  custom: 'Custom range',
  since: 'Start',
  until: 'End',
  nothing: 'No messages found. Old records expire.',
  unreachable: 'No response from {1}. Mail that was rejected there is missing from this list.',
  outdated:
    'The older version on {1} does not record rejected mail. Mail that was rejected there is missing from this list.',
  more: 'and {1} more',
  reply: 'Reply sent',
  filtering: 'Filtering',
  stage: 'SMTP stage',
  client: 'Client IP address',
  node: 'Node',
  willRetry: 'The rejection is temporary, so the sender normally tries again.',
  openQueue: 'Open in the mail queue',
  openQuarantine: 'Open in the quarantine',
});

export const outcomes = words('admin.traces.outcomes', {
  delivered: 'Delivered',
  junk: 'Delivered to Junk',
  rejected: 'Rejected',
  deferred: 'Deferred',
  queued: 'Queued',
  held: 'Held',
  quarantined: 'Quarantined',
  failed: 'Failed',
  deleted: 'Deleted',
});

export const stages = words('admin.traces.stages', {
  connect: 'Connection',
  helo: 'Greeting (HELO)',
  mail: 'Sender (MAIL FROM)',
  rcpt: 'Recipient (RCPT TO)',
  data: 'Content (DATA)',
});

export const reasons = words('admin.traces.reasons', {
  'unknown-recipient': 'Unknown recipient',
  'relay-denied': 'Relay denied',
  'login-required': 'Login required',
  'sender-denied': 'Sender address not allowed',
  'account-blocked': 'Sending is blocked for the account',
  greylisted: 'Greylisted',
  blocklist: 'Spam, listed on a blocklist',
  spam: 'Spam',
  virus: 'Virus',
  attachment: 'Blocked attachment',
  authentication: 'Failed SPF, DKIM and DMARC checks',
  policy: 'Policy or filter',
  quota: 'Quota exceeded',
  size: 'Message too large',
  'too-many-recipients': 'Too many recipients',
  'rate-limit': 'Rate or connection limit',
  loop: 'Mail loop',
  interrupted: 'Session interrupted',
  unavailable: 'Service unavailable',
  protocol: 'SMTP protocol error',
});

export const advice = words('admin.traces.advice', {
  'unknown-recipient': 'Check the spelling, or create an account or alias with this address.',
  'relay-denied': 'The recipient is not in a domain of this server, and the sender did not log in.',
  'login-required': 'Turn on SMTP authentication in the mail client.',
  'sender-denied': 'The account needs permission to send as this address.',
  authentication: 'The administrator of the sending domain must correct its DNS records or signatures.',
  quota: 'Raise the quota of the account, or ask the user to delete mail.',
});
