package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Finding is something that somebody should act on. Code and Subject identify it for as long as it lasts; its texts may change meanwhile.
type Finding struct {
	Code     string   `json:"code"`              // "topic.what"; scripts rely on it
	Subject  string   `json:"subject,omitempty"` // the node, domain or account that it is about
	Severity Severity `json:"severity"`
	Problem  Text     `json:"problem"`
	Remedy   Text     `json:"remedy"`           // commands stand between backquotes
	Domain   string   `json:"domain,omitempty"` // of the site, if that domain's administrators may see it
	Nodes    []string `json:"nodes,omitempty"`  // on whose word it rests: while they are silent, nobody knows whether it is over
}

// Severity says how soon to act.
type Severity string

// The severities.
const (
	Critical Severity = "critical" // now: a node does not serve
	Warning  Severity = "warning"  // soon
	Advice   Severity = "advice"   // nothing is broken; nobody is alerted
	OK       Severity = "ok"       // only of a verdict
)

func (s Severity) rank() int { return slices.Index([]Severity{Critical, Warning, Advice, OK}, s) }

// Key identifies a finding.
func (f Finding) Key() string { return f.Code + ":" + f.Subject }

// Topic is the first part of the code.
func (f Finding) Topic() string {
	topic, _, _ := strings.Cut(f.Code, ".")
	return topic
}

// Text is a message together with its translations. Compare texts by EN: == compares the pointer.
type Text struct {
	EN string `json:"en"`
	VI string `json:"vi"`
	// Message is nil in stored texts and in those from older nodes.
	Message *i18n.Message `json:"message,omitempty"`
}

// NewText returns the Text of a message.
func NewText(m i18n.Message) Text { return Text{EN: m.Text, VI: m.In("vi"), Message: &m} }

// Textf formats both languages with the same arguments. An argument that is a Text is given to each
// format in its language. The result has no Message, so new code should use NewText.
func Textf(en, vi string, args ...any) Text {
	format := func(language, pattern string) string {
		own := slices.Clone(args)
		for i, a := range own {
			if t, ok := a.(Text); ok {
				own[i] = t.In(language)
			}
		}
		return fmt.Sprintf(pattern, own...)
	}
	return Text{EN: format("en", en), VI: format("vi", vi)}
}

// In returns the text in a language such as "vi", or in English if there is no translation.
func (t Text) In(language string) string {
	if language == "vi" {
		return t.VI
	}
	return t.AsMessage().In(language)
}

// AsMessage returns the text as an argument for another message. Without a Message it is English.
func (t Text) AsMessage() i18n.Message {
	if t.Message == nil {
		return i18n.Literal(t.EN)
	}
	return *t.Message
}

// NewFinding returns a finding with the texts of two messages.
func NewFinding(severity Severity, code, subject string, problem, remedy i18n.Message) Finding {
	return Finding{Code: code, Subject: subject, Severity: severity, Problem: NewText(problem), Remedy: NewText(remedy)}
}

// Size is a number of bytes, rounded for people.
func Size(bytes int64) string {
	n, units := float64(bytes)/(1<<20), []string{"MiB", "GiB", "TiB"}
	for n >= 1024 && len(units) > 1 {
		n, units = n/1024, units[1:]
	}
	return fmt.Sprintf("%.1f %s", n, units[0])
}
