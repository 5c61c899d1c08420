package managesieved

import (
	"context"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/protocol/sieve"
)

// command is one of RFC 5804 §2.
type command struct {
	when  phase
	usage string // its arguments: strings in quotes, what may be left out in brackets
	run   func(s *session, ctx context.Context, args []string) *response
}

type phase int

const (
	afterLogin phase = iota
	beforeLogin
	always
)

var commands = map[string]command{
	"CAPABILITY":     {always, ``, (*session).capability},
	"NOOP":           {always, `["tag"]`, (*session).noop},
	"LOGOUT":         {always, ``, (*session).logout},
	"STARTTLS":       {beforeLogin, ``, (*session).startTLS},
	"AUTHENTICATE":   {beforeLogin, `"mechanism" ["response"]`, (*session).authenticate},
	"UNAUTHENTICATE": {afterLogin, ``, (*session).unauthenticate},
	"HAVESPACE":      {afterLogin, `"name" size`, (*session).haveSpace},
	"PUTSCRIPT":      {afterLogin, `"name" "script"`, (*session).putScript},
	"CHECKSCRIPT":    {afterLogin, `"script"`, (*session).checkScript},
	"LISTSCRIPTS":    {afterLogin, ``, (*session).listScripts},
	"GETSCRIPT":      {afterLogin, `"name"`, (*session).getScript},
	"SETACTIVE":      {afterLogin, `"name"`, (*session).setActive},
	"DELETESCRIPT":   {afterLogin, `"name"`, (*session).deleteScript},
	"RENAMESCRIPT":   {afterLogin, `"name" "new-name"`, (*session).renameScript},
}

func (s *session) execute(ctx context.Context, words []word) (r *response) {
	name := strings.ToUpper(words[0].text)
	cmd, known := commands[name]
	args, fit := cmd.arguments(words[1:])
	switch {
	case !known || words[0].isString:
		name, r = "unknown", misuse("Unknown command")
	case cmd.when == afterLogin && !s.loggedIn():
		r = misuse("Log in first")
	case cmd.when == beforeLogin && s.loggedIn():
		r = misuse("Already logged in")
	case !fit:
		r = misuse(strings.TrimSpace("Usage: " + name + " " + strings.ReplaceAll(cmd.usage, `"`, "'")))
	case cmd.when == afterLogin: // these wait for the cluster alone, never for the client
		ctx, cancel := context.WithTimeout(ctx, answerWithin)
		defer cancel()
		r = cmd.run(s, ctx, args)
	default:
		r = cmd.run(s, ctx, args)
	}
	s.cfg.Metrics.Commands.WithLabelValues(name, strings.ToLower(r.status)).Inc()
	return r
}

func (c command) arguments(words []word) (args []string, fit bool) {
	wanted := strings.Fields(c.usage)
	for i, w := range words {
		if i >= len(wanted) || !w.isString && strings.Contains(wanted[i], `"`) {
			return nil, false
		}
		args = append(args, w.text)
	}
	return args, len(args) >= len(wanted)-strings.Count(c.usage, "[")
}

// RFC 5804 §1.7 and §2.4
func (s *session) capability(context.Context, []string) *response {
	say := func(name, value string) { s.line(quoted(name) + " " + quoted(value)) }
	say("IMPLEMENTATION", "Quorumail")
	say("SIEVE", strings.Join(sieve.Extensions(), " "))
	say("NOTIFY", "mailto")
	say("MAXREDIRECTS", strconv.Itoa(sieve.DefaultMaxRedirects))
	say("SASL", strings.Join(s.offeredMechanisms(), " "))
	if s.loggedIn() {
		say("OWNER", s.owner.Address)
	} else if s.canStartTLS() {
		s.line(quoted("STARTTLS"))
	}
	s.line(quoted("UNAUTHENTICATE"))
	say("LANGUAGE", "en")
	say("VERSION", "1.0")
	return ok("", "Quorumail ready")
}

// RFC 5804 §2.13
func (s *session) noop(_ context.Context, args []string) *response {
	if len(args) > 0 {
		return ok("TAG "+quoted(args[0]), "Done")
	}
	return ok("", "Done")
}

// RFC 5804 §2.3
func (s *session) logout(context.Context, []string) *response {
	s.over = true
	return ok("", "Goodbye")
}
