import { words } from '../../core/words';

export const t = words('admin.policies', {
  policies: 'Policies',
  rules: 'Mail flow rules',
  rulesHint:
    'Rules are evaluated from the top until an Allow rule matches. If several rules match, the strictest action applies, in this order: block, hold, defer, tag.',
  noRules: 'No rules yet.',
  addRule: 'Add rule',
  rule: 'Rule',
  action: 'Action',
  conditions: 'Conditions (all must match)',
  looksAt: 'Field',
  pattern: 'Pattern',
  header: 'Header name',
  addCondition: 'Add condition',
  removeCondition: 'Remove condition',
  wordsHint: 'Matches whole words. A pattern without diacritics also matches words with them. * is a wildcard.',
  legacy: 'Legacy: also matches inside words, ignores diacritics',
  wholeWords: 'Match whole words only',
  exemptionHint: 'Needs a From header or Envelope sender condition, and matches only if SPF or DKIM proves that sender. Virus scanning still applies.',
  exempt: 'Attachment blocking would be skipped, provided that SPF or DKIM proves the sender.',
  direction: 'Applies to',
  reply: 'SMTP reply text',
  replyHint: 'One line, without diacritics.',
  note: 'Comment',
  idHint: 'Shown in message traces and SMTP replies. Leave empty to generate a name.',
  position: 'Priority',
  positionHint: 'Rules with lower numbers are evaluated first.',
  off: 'Disabled',
  turnOff: 'Disable',
  turnOn: 'Enable',
  ruleRemoval: 'The rule will no longer apply to any mail.',

  trial: 'Test rules',
  trialHint: 'See how the rules would handle a message. No mail is sent.',
  tryIt: 'Run test',
  file: 'Or upload a message (.eml)',
  tooLarge: 'The file is larger than 10 MB. Use “quorumail policy test” instead.',
  noMatch: 'No rule matches.',
  found: 'Matched text',
  overruled: 'Ignored because an earlier rule allowed the message.',
  truncated: 'The message is long, so only its beginning was checked.',

  routes: 'Outbound routes',
  routesHint: 'Routes control how mail for external domains is delivered.',
  noRoutes: 'No routes. All mail is delivered directly to the recipients’ MX hosts.',
  addRoute: 'Add route',
  routeExists: 'This domain already has a route. Edit the existing route.',
  domainHint: 'example.org, *.example.org, or * for all other domains.',
  way: 'Transport',
  hosts: 'Host and port',
  tls: 'Encryption',
  user: 'Username',
  password: 'Password',
  passwordHint: 'The saved password is not shown. Enter it again whenever you edit the route.',
  splitDelivery: 'Split delivery',
  splitDeliveryHint: 'While you migrate one of your domains: relay only the mail for addresses that are still on the old server.',
  routeRemoval: 'Mail for this domain will use a less specific route, or be delivered directly.',
});

type Names = Record<string, string>;

export const actions: Names = words('admin.policies.actions', {
  block: 'Block',
  hold: 'Hold',
  defer: 'Defer',
  tag: 'Tag',
  allow: 'Allow',
  'allow-attachments': 'Allow, including blocked attachments',
});

export const fields: Names = words('admin.policies.fields', {
  sender: 'Envelope sender',
  recipient: 'Recipient',
  from: 'From header',
  subject: 'Subject',
  body: 'Body',
  attachment: 'Attachment name',
  client: 'IP address',
  header: 'Header',
});

export const directions: Names = words('admin.policies.directions', {
  both: 'All mail',
  in: 'Incoming mail',
  out: 'Outgoing mail',
});

export const verdicts: Names = words('admin.policies.verdicts', {
  accept: 'This message would be accepted.',
  tag: 'This message would be tagged and delivered.',
  tempfail: 'This message would be deferred.',
  hold: 'This message would be held in the queue.',
  reject: 'This message would be rejected.',
});

export const ways: Names = words('admin.policies.transports', {
  smarthost: 'Relay host (smarthost)',
  mx: 'Direct (MX)',
  reject: 'Reject',
  discard: 'Discard',
});

export const encryptions: Names = words('admin.policies.encryptions', {
  '': 'Default',
  verify: 'Required, with a valid certificate',
  implicit: 'Implicit TLS (port 465)',
  encrypt: 'Required',
  may: 'Opportunistic (if offered)',
  none: 'None',
});
