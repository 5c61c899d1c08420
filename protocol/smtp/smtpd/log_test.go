package smtpd

import (
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
)

func TestRejectedMessageIsLoggedWithItsAddresses(t *testing.T) {
	var log strings.Builder
	s := &intake{srv: &Server{cfg: Config{Mode: MX, Metrics: NewMetrics()}},
		peer: &peer{log: slog.New(slog.NewTextHandler(&log, nil))}}
	mail := &transaction{from: smtp.Address{Local: "sender", Domain: "there.test"}}
	for i := range maxLoggedRecipients + 1 {
		mail.recipients = append(mail.recipients, recipient{address: smtp.Address{Local: fmt.Sprint("r", i), Domain: "here.test"}})
	}
	s.note(mail, nil, store.ErrTooLarge)
	for _, want := range []string{"from=sender@there.test", "to=r0@here.test,r1@here.test,", "r9@here.test recipients=11"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log lacks %q: %s", want, &log)
		}
	}
}
