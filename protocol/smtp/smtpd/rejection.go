package smtpd

import (
	"fmt"
	"net/netip"
	"strings"

	"github.com/quorumail/quorumail/protocol/smtp"
)

// Rejection describes a 4xx or 5xx reply that kept mail from being accepted. Its texts come from
// the client and may contain anything. Replies to AUTH and to unknown commands are never reported,
// because such lines can contain passwords.
type Rejection struct {
	Stage      string // one of the Stage constants
	Reply      string // as it was sent, with its codes
	Client     netip.Addr
	Helo       string
	Account    string  // the address of the user who logged in, if any
	Sender     *string // nil before MAIL; "" for the null sender
	Recipients []string
	QueueID    string // at StageData
	MessageID  string // if the header was read
	Checks     string // the verdict of filtering, with its reasons
}

// The stages of a session at which mail can be rejected.
const (
	StageConnect = "connect"
	StageHelo    = "helo"
	StageMail    = "mail"
	StageRcpt    = "rcpt"
	StageData    = "data"
)

var stageOfVerb = map[string]string{"EHLO": StageHelo, "HELO": StageHelo, "LHLO": StageHelo, "MAIL": StageMail, "RCPT": StageRcpt,
	"DATA": StageData, "BDAT": StageData, "BURL": StageData}

// attempt is the command that the next reply answers. Replies come from the session, the wire and
// the library, so rejections are observed where all of them pass: in wire.count.
type attempt struct {
	stage string       // "": a negative reply rejects no mail
	arg   string       // of HELO, MAIL or RCPT
	mail  *transaction // under way when the command came
	reply string       // the lines of a multiline reply so far
}

// beginAttempt notes which command the following replies answer.
func (w *wire) beginAttempt(stage, arg string) {
	w.attempt = attempt{stage: stage, arg: arg}
	if w.session != nil && stage != StageHelo && stage != StageMail {
		w.attempt.mail = w.session.mail
	}
}

// beginGoodbye prepares for a reply that ends the session, which defers a transaction under way.
func (w *wire) beginGoodbye() {
	if w.session != nil && w.session.mail != nil {
		w.beginAttempt(StageData, "")
	}
}

// observe reports a reply line to Config.OnRejection if it rejects mail. The caller holds wmu,
// or is the only user of the wire.
func (w *wire) observe(line string) {
	a, report := &w.attempt, w.srv.cfg.OnRejection
	if report == nil || a.stage == "" || len(line) < 4 || line[0] != '4' && line[0] != '5' {
		return
	}
	if a.reply += line + " "; line[3] == '-' {
		return
	}
	reply := strings.TrimSpace(a.reply)
	a.reply = ""
	// A pipelining client gets 503 for the commands that follow a rejected one, which adds nothing.
	if strings.HasPrefix(line, "503 ") && w.errors > 0 || a.mail.isProbe() {
		return
	}
	report(w.rejection(reply))
}

func (w *wire) rejection(reply string) Rejection {
	a, r := w.attempt, Rejection{Stage: w.attempt.stage, Reply: reply, Client: w.remote}
	if w.session != nil {
		r = w.session.rejection(a.stage, a.mail, reply)
	}
	switch a.stage {
	case StageHelo:
		r.Helo = a.arg
	case StageMail:
		sender := pathIn(a.arg)
		r.Sender = &sender
	case StageRcpt:
		r.Recipients = []string{pathIn(a.arg)}
	}
	return r
}

// pathIn returns the address in the argument of MAIL or RCPT, also if it is malformed.
func pathIn(arg string) string {
	_, written, _ := strings.Cut(arg, ":")
	written = strings.TrimSpace(written)
	if path, _, err := smtp.ParsePath(written); err == nil {
		return path.Canonical()
	}
	written, _, _ = strings.Cut(written, ">")
	return strings.TrimPrefix(written, "<")
}

// rejection describes a reply by what is known of the client and of t, which may be nil.
func (s *intake) rejection(stage string, t *transaction, reply string) Rejection {
	r := Rejection{Stage: stage, Reply: reply, Client: s.remote, Helo: s.helo, Account: s.who.Address}
	if t == nil {
		return r
	}
	sender := t.from.Canonical()
	if r.Sender = &sender; stage != StageData {
		return r
	}
	r.QueueID, r.MessageID, r.Checks = t.queueID, t.messageID, t.checks
	for _, given := range t.spellings {
		to := t.spelled(given)
		// RFC 2033 §4.2: each recipient of LMTP has a reply of its own, which the library begins with the address.
		if s.srv.cfg.Mode == LMTP && strings.Contains(reply, " <"+to.name+"> ") {
			r.Recipients = []string{to.named()}
			break
		}
		r.Recipients = append(r.Recipients, to.named())
	}
	return r
}

// reportRefusal reports why Server.Submit did not accept a request.
func (s *intake) reportRefusal(req *Request, refusal *Refusal) {
	if s.srv.cfg.OnRejection == nil || refusal == nil {
		return
	}
	report := func(stage string, err error, to ...Recipient) {
		r, sender := s.rejection(stage, s.mail, replyLine(err)), req.From.Canonical()
		r.Sender = &sender
		for _, one := range to {
			r.Recipients = append(r.Recipients, one.Address.Canonical())
		}
		s.srv.cfg.OnRejection(r)
	}
	switch {
	case refusal.Sender != nil:
		report(StageMail, refusal.Sender, req.To...)
	case refusal.Content != nil:
		report(StageData, refusal.Content)
	}
	for i, err := range refusal.Recipients {
		report(StageRcpt, err, req.To[i])
	}
}

// replyLine returns the reply to an error as it is sent.
func replyLine(err error) string {
	a := replyTo(err)
	return fmt.Sprintf("%d %d.%d.%d %s", a.Code, a.EnhancedCode[0], a.EnhancedCode[1], a.EnhancedCode[2], a.Message)
}
