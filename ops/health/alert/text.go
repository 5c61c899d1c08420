package alert

import (
	"fmt"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/queue/dsn"
)

// wording is what an alert says in a language.
type wording = func(dsn.Language) (subject, body string)

// text composes each language separately, because stored findings have no message to nest.
func (c change) text(v health.Verdict) wording {
	return func(l dsn.Language) (subject, body string) {
		language := string(l)
		var heads []string
		body = v.Sentence.In(language)
		add := func(head i18n.Message) {
			heads, body = append(heads, head.In(language)), body+"\n\n"+head.In(language)
		}
		for _, f := range c.raised {
			if f.Severity == health.Critical {
				add(i18n.New("alert.critical", "Urgent: %s", f.Problem.In(language)))
			} else {
				add(i18n.New("alert.warning", "Warning: %s", f.Problem.In(language)))
			}
			body += "\n" + i18n.New("alert.remedy", "What to do: %s", f.Remedy.In(language)).In(language)
		}
		for _, f := range c.over {
			add(i18n.New("alert.resolved", "Resolved: %s", f.Problem.In(language)))
		}
		if subject = shorten(heads[0]); len(heads) > 1 {
			subject += fmt.Sprintf(" (+%d)", len(heads)-1)
		}
		return subject, body + "\n"
	}
}

// shorten makes one line that fits a subject.
func shorten(text string) string {
	const most = 90
	line := []rune(strings.Join(strings.Fields(text), " "))
	if len(line) > most {
		return string(line[:most]) + "…"
	}
	return string(line)
}

func trial(v health.Verdict) wording {
	return func(l dsn.Language) (string, string) {
		body := i18n.New("alert.test-body", "This is a test alert from your mail server. %s", v.Sentence.In(string(l)))
		return i18n.New("alert.test-subject", "Test alert").In(string(l)), body.In(string(l)) + "\n"
	}
}
