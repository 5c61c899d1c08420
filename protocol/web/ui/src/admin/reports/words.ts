import { words } from '../../core/words';

export const t = words('admin.reports', {
  title: 'DMARC and TLS reports',
  period: 'Period',
  days: 'Last {1} days',
  allDomains: 'All domains',
  empty:
    'No reports arrived in this period. Other mail providers send them once a day if the domain’s DMARC and TLS-RPT records ask for them.',
  incomplete: 'The newest reports may be missing.',
  checkDNS: 'Check DNS records',
  checkCertificates: 'Check certificates',
  dmarc: '{1}: mail sent in its name (DMARC)',
  tls: '{1}: encryption of incoming mail (TLS)',
  dmarcSummary: '{1} of {2} messages passed authentication.',
  stopped: 'Receivers rejected {1} of the others or filed them as spam.',
  tlsSummary: '{1} of {2} connections were encrypted successfully.',
  reporters: 'Reports: {1}, from {2}. Anyone can send a report, so check who did.',
  source: 'Sending server',
  server: 'Your server',
  ours: 'This cluster',
  passed: 'Passed',
  failed: 'Failed',
  advice: 'What to do',
  nothing: 'Nothing.',
  oursFails: 'Your own mail fails. Correct the domain’s SPF and DKIM records.',
  someFail:
    'Some mail from here passes, so this is probably a forwarder or a service that you use. If it is your service, have it sign all mail with DKIM.',
  allFail:
    'If this is a service that you use, add it to the SPF record and set up DKIM there. Otherwise it is a forger or a forwarder; a DMARC policy of quarantine or reject stops forged mail.',
});

/** By the result types of RFC 8460 §4.3. */
export const tlsAdvice: Record<string, string> = words('admin.reports.tlsAdvice', {
  'starttls-not-supported':
    'The server did not offer STARTTLS. Check whether a firewall or gateway in front of it removes STARTTLS.',
  'certificate-host-mismatch': 'The certificate lacks this server’s name. Get a certificate for every MX host.',
  'certificate-expired': 'The certificate had expired. Renew it.',
  'certificate-not-trusted':
    'The sender did not trust the certificate. Use one from a public CA, with its intermediate certificates.',
  'tlsa-invalid': 'The TLSA record does not match the server’s key. Correct or remove the record.',
  'dnssec-invalid': 'DNSSEC validation failed. Check the DS record at your registrar.',
  'dane-required': 'The sender requires DANE. Sign the zone and publish TLSA records.',
  'sts-policy-fetch-error':
    'The MTA-STS policy could not be fetched. Check the DNS record of the mta-sts name, and port 443.',
  'sts-policy-invalid': 'The MTA-STS policy is invalid. Check that the mta-sts name points to this cluster.',
  'sts-webpki-invalid':
    'The certificate of the mta-sts name is not trusted. Include that name in a public certificate.',
  'validation-failure': 'The TLS handshake failed. A few failures are normal; if they continue, check the certificate.',
});
