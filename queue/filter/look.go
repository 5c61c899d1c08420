package filter

import (
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp"
)

// look is one look at one message.
type look struct {
	set     *RuleSet
	m       *Message
	explain bool
	found   []*finding // by condition, nil for none
	left    []int      // by rule: conditions that were not found so far
	failed  []bool     // by rule: one of them is not there
	cut     bool
	notes   []string // about AllowAttachments rules
	scanner *scanner // made when it is needed
}

// finding is where a condition was found.
type finding struct{ where, excerpt string }

func newLook(s *RuleSet, m *Message, explain bool) *look {
	l := &look{set: s, m: m, explain: explain, found: make([]*finding, len(s.conditions)), left: make([]int, len(s.rules)), failed: make([]bool, len(s.rules))}
	for i, c := range s.rules {
		l.left[i] = len(c.conditions)
	}
	return l
}

// hit records that a condition was found; the first place counts.
func (l *look) hit(i int, where, excerpt string) {
	if l.found[i] == nil {
		l.found[i] = &finding{where, excerpt}
		l.left[l.set.conditions[i].rule]--
	}
}

// wants tells whether condition i matters and was not found so far.
func (l *look) wants(i int) bool {
	rule := l.set.conditions[i].rule
	return l.found[i] == nil && !l.failed[rule] && l.set.rules[rule].applies(l.m.Direction)
}

func (l *look) envelope() {
	e := envelopeOf(l.m, l.set.aliases)
	for i, c := range l.set.conditions {
		if c.match == nil || !l.wants(i) {
			continue
		}
		if excerpt, ok := c.match(e); ok {
			l.hit(i, c.Field, excerpt)
		}
	}
	l.giveUp(aboutEnvelope)
}

// giveUp ends the look for rules with a condition about something that was looked at and is not there.
func (l *look) giveUp(about func(*condition) bool) {
	for i, c := range l.set.conditions {
		if l.found[i] == nil && about(c.condition) {
			l.failed[c.rule] = true
		}
	}
}

// decided tells, once the envelope was looked at, whether the content can change nothing that matters: behind a rejection that counts, other
// rules could only add their names and fields.
func (l *look) decided() bool {
	pending := false
	for i, c := range l.set.rules {
		switch {
		case !c.applies(l.m.Direction) || l.failed[i]:
		case c.needsContent() && c.allows():
			return false
		case c.needsContent():
			pending = true
		case c.action == Reject:
			return true
		case c.Action == Allow:
			return !pending
		}
	}
	return !pending
}

func (l *look) wantsContent() bool { return l.set.NeedsContent(l.m.Direction) }

// content looks at what rules ask for: the header, then the file names and texts of the parts.
func (l *look) content(ctx context.Context) error {
	c := &content{m: l.m}
	defer c.close()
	if l.asks(aboutHeader) {
		h, err := c.header(ctx)
		if err != nil {
			return err
		}
		if err := l.header(ctx, h); err != nil {
			return err
		}
		l.giveUp(aboutHeader)
	}
	if l.asks(aboutBody) || l.asks(aboutAttachment) {
		if err := l.parts(ctx, c); err != nil {
			return err
		}
	}
	l.cut = c.cut
	return l.authenticate(ctx)
}

func (l *look) parts(ctx context.Context, c *content) error {
	st, err := c.structure(ctx)
	if err != nil {
		return err
	}
	numbers := partNumbers(st)
	if err := l.attachments(ctx, c, st, numbers); err != nil || !l.asks(aboutBody) {
		return err
	}
	return c.texts(st, func(p *mime.Part, text io.Reader) error {
		return l.scan(fmt.Sprintf("body, part %s (%s/%s)", numbers[p], p.Type, p.Subtype), text, aboutBody)
	})
}

func aboutEnvelope(c *condition) bool   { return c.match != nil }
func aboutBody(c *condition) bool       { return c.Field == FieldBody }
func aboutAttachment(c *condition) bool { return c.Field == FieldAttachment }
func aboutHeader(c *condition) bool     { return c.header != "" || c.Field == FieldFrom }

// asks tells whether a condition that was not found so far is about something.
func (l *look) asks(about func(*condition) bool) bool {
	for i, c := range l.set.conditions {
		if about(c.condition) && l.wants(i) {
			return true
		}
	}
	return false
}

// header looks at each field once for all rules. A header of very many fields may take longer than ctx lasts.
func (l *look) header(ctx context.Context, h mime.Header) error {
	for _, f := range h {
		if err := ctx.Err(); err != nil {
			return fmt.Errorf("scan the header: %w", err)
		}
		if f.Name == "" {
			continue
		}
		about := func(c *condition) bool { return c.header == "*" || strings.EqualFold(c.header, f.Name) }
		value := mime.DecodeHeader(f.Value())
		for i, c := range l.set.conditions {
			if c.exists && about(c.condition) && l.wants(i) {
				l.hit(i, "header "+f.Name, printable(value))
			}
		}
		if err := l.scan("header "+f.Name, strings.NewReader(value), about); err != nil {
			return err
		}
		if strings.EqualFold(f.Name, "From") {
			l.from(f.Value())
		}
	}
	return nil
}

// from looks at the addresses of a From field.
func (l *look) from(value string) {
	for _, a := range mime.ParseAddressList(value) {
		domain, err := smtp.ParseDomain(a.Host)
		if err != nil || a.Kind != 0 {
			continue
		}
		address := l.set.aliases.canonicalOf(smtp.Address{Local: a.Mailbox, Domain: domain})
		for i, c := range l.set.conditions {
			if c.Field == FieldFrom && l.wants(i) && c.from.matches(address) {
				l.hit(i, "header From", printable("<"+address.address.String()+">"))
			}
		}
	}
}

// attachments looks at the file names that parts suggest, and at those in archives.
func (l *look) attachments(ctx context.Context, c *content, st *mime.Structure, numbers map[*mime.Part]string) (err error) {
	st.Walk(func(p *mime.Part) {
		if name := p.FileName(); name != "" && err == nil {
			err = l.scan("attachment, part "+numbers[p], strings.NewReader(name), aboutAttachment)
		}
	})
	if err != nil || !l.asks(aboutArchived) {
		return err
	}
	return c.archived(ctx, st, func(p *mime.Part, name string) (more bool, err error) {
		err = l.scan("attachment, part "+numbers[p]+", in the archive", strings.NewReader(name), aboutArchived)
		return l.asks(aboutArchived), err
	})
}

// scan looks for keywords in one text. Its errors are those of the text.
func (l *look) scan(where string, text io.Reader, about func(*condition) bool) error {
	if !l.asks(func(c *condition) bool { return c.hasKeyword() && about(c) }) {
		return nil
	}
	if l.scanner == nil {
		l.scanner = newScanner(l.set.dict, l.explain)
	}
	l.scanner.startText(
		func(k int) bool { i := l.set.owner[k]; return about(l.set.conditions[i].condition) && l.wants(i) },
		func(k int, excerpt string) { l.hit(l.set.owner[k], where, excerpt) })
	if _, err := io.Copy(l.scanner, text); err != nil {
		return fmt.Errorf("read %s: %w", where, err)
	}
	l.scanner.endText()
	return nil
}

// partNumbers gives each part the number by which IMAP names it (RFC 9051 §6.4.5).
func partNumbers(st *mime.Structure) map[*mime.Part]string {
	numbers := map[*mime.Part]string{}
	var number func(p *mime.Part, prefix string)
	number = func(p *mime.Part, prefix string) {
		numbers[p] = prefix
		for i, child := range p.Parts {
			number(child, strings.TrimPrefix(prefix+"."+strconv.Itoa(i+1), "."))
		}
		if p.Message == nil {
			return
		}
		if root := p.Message.Root; root.IsMultipart() {
			number(root, prefix)
		} else {
			number(root, prefix+".1")
		}
	}
	if st.Root.IsMultipart() {
		number(st.Root, "")
	} else {
		number(st.Root, "1")
	}
	return numbers
}

// verdict is what the rules that match, up to the first one that allows, make together.
func (l *look) verdict() Verdict {
	v := Verdict{Notes: l.notes}
	for i, c := range l.set.rules {
		if l.left[i] > 0 {
			continue
		}
		v.add(c)
		if v.Final {
			break
		}
	}
	return v
}

// add applies a rule that matched.
func (v *Verdict) add(c *compiled) {
	next := Verdict{Action: c.action, Final: c.allows(), SkipAttachments: c.Action == AllowAttachments, Rules: []string{c.ID}}
	switch c.action {
	case Tag:
		// The id is of letters, digits and a few marks: nothing of it can end the field.
		next.Headers = []string{"X-Quorumail-Policy: tag; rule=" + c.ID + "\r\n"}
	case Reject, Tempfail:
		next.Reply = c.Reply
	}
	v.merge(next)
}

func (l *look) explanation() Explanation {
	e := Explanation{Verdict: l.verdict(), Truncated: l.cut}
	wheres, excerpts := make([][]string, len(l.set.rules)), make([][]string, len(l.set.rules))
	for i, c := range l.set.conditions {
		if f := l.found[i]; f != nil {
			wheres[c.rule], excerpts[c.rule] = append(wheres[c.rule], f.where), append(excerpts[c.rule], f.excerpt)
		}
	}
	allowed := false
	for i, c := range l.set.rules {
		if l.left[i] == 0 {
			e.Matches = append(e.Matches, Match{Rule: c.Rule, Where: strings.Join(wheres[i], " and "), Excerpt: strings.Join(excerpts[i], " and "), Counts: !allowed})
			allowed = allowed || c.allows()
		}
	}
	return e
}
