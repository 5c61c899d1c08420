package pop3d

import (
	"context"
	"errors"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/pop3"
)

// command is a row of the table of commands. run answers the client when it succeeds; for its errors execute does.
type command struct {
	in  stateSet
	run func(*session, context.Context, pop3.Command) error
}

// stateSet names states of a session (RFC 1939 §3).
type stateSet uint8

const (
	authorization stateSet = 1 << iota
	transaction
	anyState = authorization | transaction
)

// commands is what this server answers. APOP is not among them: it needs passwords in the clear, and what it protects TLS protects better.
var commands = map[string]command{
	"CAPA": {anyState, (*session).capa},
	"LANG": {anyState, (*session).lang},
	"QUIT": {anyState, (*session).quit},

	"STLS": {authorization, (*session).stls},
	"UTF8": {authorization, (*session).utf8},
	"USER": {authorization, (*session).userName},
	"PASS": {authorization, (*session).pass},
	"AUTH": {authorization, (*session).auth},

	"STAT": {transaction, (*session).stat},
	"LIST": {transaction, (*session).list},
	"UIDL": {transaction, (*session).uidl},
	"RETR": {transaction, (*session).retr},
	"TOP":  {transaction, (*session).top},
	"DELE": {transaction, (*session).dele},
	"RSET": {transaction, (*session).rset},
	"NOOP": {transaction, (*session).noop},
}

func (s *session) state() stateSet {
	if s.drop == nil {
		return authorization
	}
	return transaction
}

// execute carries out a command and answers it.
func (s *session) execute(ctx context.Context, cmd pop3.Command) {
	c, known := commands[cmd.Name]
	var err error
	switch {
	case !known:
		cmd.Name = "unknown"
		err = misuse(i18n.New("pop3.unknown-command", "Unknown command"))
	case c.in&s.state() == 0:
		err = misuse(i18n.New("pop3.wrong-state", "Command not valid in this state"))
	default:
		err = c.run(s, ctx, cmd)
	}
	if err == nil {
		s.errors = 0
		s.cfg.Metrics.Commands.WithLabelValues(cmd.Name, "ok").Inc()
		return
	}
	s.cfg.Metrics.Commands.WithLabelValues(cmd.Name, "err").Inc()
	if !errors.Is(err, errEnded) {
		s.answerError(cmd.Name, err)
	}
}

// answerError refuses a command, and ends a session that sends nothing but rubbish.
func (s *session) answerError(name string, err error) {
	r, caused := refusalOf(err)
	if !caused {
		s.log.Error("command failed", "command", name, "err", err)
	}
	s.refuse(r.code, r.text)
	if !r.misuse {
		s.errors = 0
		return
	}
	if s.errors++; s.errors >= s.cfg.Limits.Errors {
		s.over = true
	}
}
