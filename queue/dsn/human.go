package dsn

import (
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/plaintext"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// people writes the human-readable part in one language, in UTF-8 with CRLF.
type people struct {
	strings.Builder
	language Language
}

const indent = "    "

func (p *people) line(text string) { p.WriteString(text + "\r\n") }

// say writes a translated line after a prefix. It skips an empty message.
func (p *people) say(prefix string, m i18n.Message) {
	if m.Text != "" {
		p.line(prefix + m.In(string(p.language)))
	}
}

func (r *Report) explanation(back returned) string {
	var texts []string
	others := r.languages()[1:]
	for _, l := range r.languages() {
		p := &people{language: l}
		p.report(r, others, back)
		texts, others = append(texts, p.String()), nil
	}
	return strings.Join(texts, "\r\n"+strings.Repeat("-", 60)+"\r\n\r\n")
}

// report writes the whole text. It points to the other languages that follow.
func (p *people) report(r *Report, others []Language, back returned) {
	p.say("", i18n.New("dsn.greeting", "This is an automatic notification from the mail server %s.", r.ReportingMTA))
	for _, l := range others { // each translation names its own language
		p.line(i18n.New("dsn.see-below", "(An English version follows below.)").In(string(l)))
	}
	p.say("\r\n", intros[r.Kind])
	p.line("")
	if s := clean(r.Subject, 200); s != "" {
		p.say(indent, i18n.New("dsn.original-subject", "Original subject: %s", s))
	}
	if !r.Arrival.IsZero() {
		p.say(indent, i18n.New("dsn.arrival", "Accepted: %s", clock(r.Arrival)))
	}
	for _, g := range alike(r, p.language, r.Recipients[:min(len(r.Recipients), maxTold)]) {
		p.line("")
		for _, a := range g.to {
			p.line("<" + a.String() + ">")
		}
		p.WriteString(g.text)
	}
	if n := len(r.Recipients) - maxTold; n > 0 {
		p.say("\r\n", i18n.New("dsn.more-recipients", "… and %d more recipients; the attached delivery report lists them all.", n))
	}
	switch back {
	case header:
		p.say("\r\n", i18n.New("dsn.headers-attached", "The headers of your message are attached."))
	case whole:
		p.say("\r\n", i18n.New("dsn.message-attached", "Your message is attached."))
	}
}

// told is the text for one recipient, or for several with the same result.
type told struct {
	to   []smtp.Address
	text string
}

// alike groups recipients with the same text, in the order of each group's first recipient. Results
// that concern one person's mailbox are not grouped.
func alike(r *Report, l Language, list []Recipient) (groups []*told) {
	same := map[string]*told{}
	for _, to := range list {
		p, why := &people{language: l}, r.reasonFor(to)
		p.recipient(r, to, why)
		text := p.String()
		if g := same[text]; g != nil && !why.personal() {
			g.to = append(g.to, to.Final)
			continue
		}
		same[text] = &told{[]smtp.Address{to.Final}, text}
		groups = append(groups, same[text])
	}
	return groups
}

func (p *people) recipient(r *Report, to Recipient, why reason) {
	action := r.actionOf(to)
	a := adviceFor(action, why)
	if to.Behind {
		p.say(indent, i18n.New("dsn.forwarded", "(This address forwards its mail. The result below is for one of its recipients.)"))
	}
	p.say(indent, a.what)
	if r.Kind != DoubleBounce {
		p.say(indent, a.todo)
	}
	if action == Delayed && !to.WillRetryUntil.IsZero() {
		p.say(indent, i18n.New("dsn.retry-until", "If it cannot be delivered by %s, you will be notified.", clock(to.WillRetryUntil)))
	}
	p.quote(to)
}

// adviceFor explains a result. Of the reasons for a delay, only a full mailbox is worth naming.
func adviceFor(action Kind, why reason) advice {
	switch {
	case action == Failed:
		return failureAdvice[why]
	case action == Delayed && why == mailboxFull:
		return advice{failureAdvice[why].what, progressAdvice[Delayed].todo}
	}
	return progressAdvice[action]
}

// quote writes the diagnostic, and says whether it is a remote server's reply or a local error.
func (p *people) quote(to Recipient) {
	text := plaintext.Truncate(to.Diagnostic, maxDiagnostic)
	switch {
	case clean(text, maxDiagnostic) == "":
		return
	case to.answered():
		p.say(indent, i18n.New("dsn.remote-reply", "The server %s replied:", to.RemoteMTA))
	case isHostText(to.RemoteMTA):
		p.say(indent, i18n.New("dsn.remote-details", "Technical details of the connection to %s:", to.RemoteMTA))
	default:
		p.say(indent, i18n.New("dsn.details", "Technical details:"))
	}
	for line := range strings.Lines(text) {
		if line = clean(line, maxDiagnostic); line != "" {
			p.line(indent + indent + line)
		}
	}
}

// clock is a time that both languages read in one way.
func clock(t time.Time) string { return t.Format("2006-01-02 15:04:05 -0700") }
