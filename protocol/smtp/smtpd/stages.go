package smtpd

import (
	"bufio"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/quorumail/quorumail/internal/pipeline"
)

var modeSources = map[Mode]*pipeline.Source{MX: pipeline.SMTP, LMTP: pipeline.SMTP, Submission: pipeline.Submission,
	Submissions: pipeline.Submission, JMAP: pipeline.JMAP, Sendmail: pipeline.Sendmail}

func (s *intake) source(t *transaction) *pipeline.Source {
	switch {
	case t.isProbe():
		return pipeline.Probe
	case t.direct != nil && t.direct.Source != nil:
		return t.direct.Source
	}
	return modeSources[s.srv.cfg.Mode]
}

// accept stores the message that body holds for every recipient, in one command.
func (s *intake) accept(t *transaction, body io.Reader) (*placement, error) {
	if err := s.srv.cfg.Store.Ready(); err != nil {
		return nil, err
	}
	p := &passage{intake: s}
	defer p.close()
	if t.traps > 0 && len(t.recipients) == 0 {
		if err := p.run(t, body, pipeline.Authorize); err != nil {
			return nil, err
		}
		return p.m.discard()
	}
	err := p.run(t, body, pipeline.Queue)
	return p.placed, err
}

// passage is one message's run through the pipeline.
type passage struct {
	*intake
	m        *incoming
	body     Body
	summary  []byte
	placed   *placement
	cleanups []func()
}

// run takes the message through the stages up to last. SMTP answers each RCPT before it has the
// content, so rcpt.go has already looked up the recipients and applied their restrictions.
func (p *passage) run(t *transaction, content io.Reader, last pipeline.Stage) error {
	r := messageReaders.Get().(*bufio.Reader)
	p.cleanups = append(p.cleanups, func() { r.Reset(nil); messageReaders.Put(r) })
	charge := sync.OnceValue(func() error { return p.charge(t) })
	defer charge() // a message that an earlier stage refuses counts too
	return p.source(t).RunRange(pipeline.Receive, last, pipeline.Steps{
		pipeline.Receive:   func() (err error) { p.m, err = p.open(t, content, r); return err },
		pipeline.Normalize: func() error { return p.cleanUpLater(p.rewrite(p.m)) },
		pipeline.Expand:    func() error { return p.m.checkAliasLoops() },
		pipeline.Authorize: charge,
		pipeline.Filter:    func() error { return p.cleanUpLater(p.judge(p.m)) },
		pipeline.Store:     p.writeBody,
		pipeline.Queue:     func() (err error) { p.placed, err = p.place(p.m, p.body, p.summary); return err },
	})
}

func (p *passage) writeBody() (err error) {
	m := p.m
	m.hold()
	trace := p.trace(m)
	m.top = trace.returnPath() + m.verdict + trace.received() + m.top // RFC 5321 §4.4: Return-Path is the first line
	if p.body, err = p.srv.cfg.Store.NewBody(); err != nil {
		return err
	}
	p.cleanups = append(p.cleanups, p.body.Abort) // does nothing after AddMessage
	summarizer := p.srv.cfg.NewSummarizer()
	if err := p.writeForRules(m, io.MultiWriter(p.body, summarizer)); err != nil {
		return err
	}
	if m.content != nil {
		p.cleanups = append(p.cleanups, m.content.close)
	}
	if p.summary, err = summarizer.Finish(); err != nil {
		return fmt.Errorf("summarise the message: %w", err)
	}
	return nil
}

func (p *passage) cleanUpLater(cleanup func(), err error) error {
	p.cleanups = append(p.cleanups, cleanup)
	return err
}

func (p *passage) close() {
	for _, cleanup := range slices.Backward(p.cleanups) {
		cleanup()
	}
}
