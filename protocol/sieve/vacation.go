package sieve

import (
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

const (
	defaultVacationPeriod = 7 * day
	maxVacationPeriod     = 365 * day
)

// fromTag may be empty, which is what some editors write when their field is.
var fromTag = parameter{name: ":from", takes: aString, valid: func(s string) (err error) {
	if s != "" {
		_, err = parseAddress(s)
	}
	return err
}}

// RFC 5230 §4, RFC 6131 §2
var vacationCommand = &definition{
	needs: "vacation",
	tags: slices.Concat(fccTags(), []parameter{
		{name: ":days", group: "period", takes: aNumber}, {name: ":seconds", group: "period", takes: aNumber, needs: "vacation-seconds"},
		{name: ":subject", takes: aString}, fromTag, {name: ":addresses", takes: aList}, {name: ":mime"}, {name: ":handle", takes: aString},
	}),
	positional: []parameter{{name: "the reason", takes: aString}},
	do:         (*run).vacation,
}

func (r *run) vacation(n *node) {
	if r.answered { // §4.7
		r.fail(i18n.New("sieve.only-once", "can be used only once per message"))
	}
	if r.answered = true; r.count(Vacation) > 0 { // an earlier script answers
		return
	}
	notice := &Notice{
		From: n.text(":from"), Subject: subjectLine(r.vacationSubject(n)), Body: plainText(n.text("the reason")), Fcc: r.fcc(n),
		MIME: n.has(":mime"), Handle: vacationHandle(n), Period: defaultVacationPeriod,
	}
	switch n.chosen("period") {
	case ":days":
		notice.Period = period(max(1, n.number(":days")), day, maxVacationPeriod) // §4.1
	case ":seconds":
		notice.Period = period(n.number(":seconds"), time.Second, maxVacationPeriod)
	}
	for _, s := range n.list(":addresses") {
		if address, err := parseAddress(s); err == nil {
			notice.Addresses = append(notice.Addresses, address)
		}
	}
	r.add(Action{Kind: Vacation, Notice: notice})
}

// RFC 5230 §5.3
func (r *run) vacationSubject(n *node) string {
	if given := n.text(":subject"); given != "" {
		return given
	}
	if original := r.firstField("Subject"); original != "" {
		return "Auto: " + original
	}
	return "Automated reply"
}

func subjectLine(s string) string { return clip(oneLine(s), maxSubjectBytes) }

// vacationHandle goes by the arguments as they are written: a notice that quotes each message's subject is still one notice (RFC 5230 §4.2).
func vacationHandle(n *node) string {
	if n.has(":handle") {
		return digest(n.text(":handle"))
	}
	var texts []string
	for _, name := range []string{":subject", ":from", ":mime", "the reason"} {
		a := n.argument(name)
		if a.written != nil {
			a.texts = a.written
		}
		texts = append(texts, a.name, strings.Join(a.texts, ""))
	}
	return digest(texts...)
}
