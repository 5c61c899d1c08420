package managesieved

import (
	"context"
	"strconv"

	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
)

// RFC 5804 §2.5
func (s *session) haveSpace(ctx context.Context, args []string) *response {
	size, err := strconv.ParseUint(args[1], 10, 63)
	if err != nil {
		return misuse("The size is not a number")
	}
	return s.outcome(s.cfg.Scripts.HaveSpace(ctx, s.owner.Account, args[0], int64(size)))
}

// RFC 5804 §2.6
func (s *session) putScript(ctx context.Context, args []string) *response {
	if args[1] == "" {
		return no("", "The script is empty")
	}
	return s.outcome(s.edit(ctx, func(d *scripts.Draft) error { return d.Put(args[0], []byte(args[1])) }))
}

func (s *session) edit(ctx context.Context, change func(*scripts.Draft) error) error {
	return s.cfg.Scripts.EditAs(ctx, scripts.MailClient, s.owner.Account, change)
}

// RFC 5804 §2.12
func (s *session) checkScript(ctx context.Context, args []string) *response {
	err := membudget.From(ctx).Grow(scripts.CompileMemory(len(args[0])))
	if err == nil {
		_, err = scripts.Check([]byte(args[0]))
	}
	return s.outcome(err)
}

// RFC 5804 §2.7
func (s *session) listScripts(ctx context.Context, _ []string) *response {
	list, err := s.cfg.Scripts.List(ctx, s.owner.Account)
	for _, script := range list {
		if script.Active {
			s.line(quoted(script.Name) + " ACTIVE")
		} else {
			s.line(quoted(script.Name))
		}
	}
	return s.outcome(err)
}

// RFC 5804 §2.8
func (s *session) setActive(ctx context.Context, args []string) *response {
	return s.outcome(s.edit(ctx, func(d *scripts.Draft) error { return d.Activate(args[0]) }))
}

// RFC 5804 §2.9
func (s *session) getScript(ctx context.Context, args []string) *response {
	text, err := s.cfg.Scripts.Get(ctx, s.owner.Account, args[0])
	if err == nil {
		s.line(literal(string(text)))
	}
	return s.outcome(err)
}

// RFC 5804 §2.10
func (s *session) deleteScript(ctx context.Context, args []string) *response {
	return s.outcome(s.edit(ctx, func(d *scripts.Draft) error { return d.Delete(args[0]) }))
}

// RFC 5804 §2.11
func (s *session) renameScript(ctx context.Context, args []string) *response {
	return s.outcome(s.edit(ctx, func(d *scripts.Draft) error { return d.Rename(args[0], args[1]) }))
}
