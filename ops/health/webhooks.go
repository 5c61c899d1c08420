package health

import (
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// MailWebhookFailing reports a webhook for mail events whose endpoint accepts none.
func MailWebhookFailing(name string, since time.Time, lastError string) Finding {
	return NewFinding(Warning, "mail-webhook.failing", name,
		i18n.New("webhook.failing", "the webhook %s has been failing since %s UTC: %s", name, since.UTC().Format(time.DateTime), lastError),
		i18n.New("webhook.failing-remedy", "fix the endpoint, check it with `quorumail webhook test %[1]s`, then run `quorumail webhook resume %[1]s` to retry at once", name))
}

// MailWebhookDropped reports a webhook that has lost events in the last day.
func MailWebhookDropped(name string) Finding {
	return NewFinding(Warning, "mail-webhook.dropped", name,
		i18n.New("webhook.dropped", "the webhook %s dropped events in the last 24 hours, because its backlog was full or their retries ran out", name),
		i18n.New("webhook.dropped-remedy", "`quorumail webhook show %s` shows their number; `quorumail trace ADDRESS` shows what became of the mail", name))
}

// MailWebhookRestored reports a webhook that a restore or a recovery has paused.
func MailWebhookRestored(name string) Finding {
	return NewFinding(Warning, "mail-webhook.paused", name,
		i18n.New("webhook.restored", "the webhook %s is paused after a restore or recovery", name),
		i18n.New("webhook.restored-remedy", "unless this is a rehearsal, run `quorumail webhook resume %s`", name))
}

// MailWebhookGone reports a webhook that its endpoint has paused.
func MailWebhookGone(name string) Finding {
	return NewFinding(Warning, "mail-webhook.paused", name,
		i18n.New("webhook.gone", "the webhook %s is paused because its endpoint answered 410 Gone", name),
		i18n.New("webhook.gone-remedy", "run `quorumail webhook resume %[1]s` or `quorumail webhook remove %[1]s`", name))
}
