package smtpd

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/delegation"
	"github.com/quorumail/quorumail/store/storepb"
)

// RFC 5322 §3.6.2: Sender names who sent a message for its author.
func TestMailOnBehalfNamesItsSender(t *testing.T) {
	const from = "From: boss@example.test\r\n"
	for fields, sender := range map[string]string{
		from:                                   "<alice@example.test>",
		from + "Sender: boss@example.test\r\n": "<alice@example.test>",
		from + "Sender: Alice <alice@example.test>\r\nSender: x@far.test\r\n": `"Alice" <alice@example.test>`,
		"From: x@far.test\r\nResent-From: boss@example.test\r\n":              "",
	} {
		t.Run(fields, func(t *testing.T) {
			r := start(t, Submission, func(c *Config) {
				c.Delegation = func(_ store.AccountID, a smtp.Address) (delegation.Grant, error) {
					if a.Local != "boss" {
						return delegation.Grant{}, nil
					}
					return delegation.Grant{Mailbox: &storepb.Account{Id: 77}, Mode: delegation.OnBehalf}, nil
				}
			})
			c := r.login()
			c.say("MAIL FROM:<other@example.test>", "553*")
			c.say("MAIL FROM:<boss@example.test>", "250*")
			c.say("RCPT TO:<bob@example.test>", "250*")
			if sender == "" {
				c.data(fields+"\r\nhello\r\n", "553*")
				return
			}
			c.data(fields+"\r\nhello\r\n", "250*")
			m := r.one()
			if text := string(m.raw); strings.Count(text, "Sender:") != 1 || !strings.Contains(text, "\r\nSender: "+sender+"\r\n") {
				t.Errorf("want the one Sender %s in\n%s", sender, text)
			}
			if memos := m.msg.Memos; len(memos) != 1 || string(memos[0].Value) != "77" || len(m.msg.Queued) != 1 || !m.msg.Queued[0].Judged {
				t.Errorf("the queue is not asked for a sent copy: %v", m.msg)
			}
		})
	}
}
