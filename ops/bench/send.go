package bench

import (
	"context"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/quorumail/quorumail/internal/task"
)

func (b *run) sendAll(ctx context.Context) error {
	clients, ctx := errgroup.WithContext(ctx)
	for i := range b.o.Clients {
		clients.Go(func() error { return (&sender{run: b, index: i}).sendAll(ctx) })
	}
	return clients.Wait()
}

// sender is one SMTP client.
type sender struct {
	*run
	index int
	conn  *conn  // nil between connections
	data  []byte // reused for each message
}

func (s *sender) sendAll(ctx context.Context) error {
	defer s.hangUp()
	for turn := 0; ctx.Err() == nil; turn++ {
		seq, m, ok := s.next(turn)
		if !ok {
			return nil
		}
		if err := s.send(ctx, seq, m); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// next returns the client's next message and its number in the run, if there is one.
func (s *sender) next(turn int) (seq int, m Mail, ok bool) {
	if s.o.Next != nil {
		seq = int(s.taken.Add(1)) - 1
		m, ok = s.o.Next(seq)
		return seq, m, ok
	}
	if seq = s.index + turn*s.o.Clients; seq >= s.o.Messages {
		return 0, Mail{}, false
	}
	to := s.o.Accounts[s.index%len(s.accounts)].Address
	return seq, Mail{From: to, To: to, Data: s.sources[s.index].next()}, true
}

func (s *sender) send(ctx context.Context, seq int, m Mail) error {
	account := slices.IndexFunc(s.o.Accounts, func(a Account) bool { return a.Address == m.To })
	if account < 0 {
		return fmt.Errorf("message %d is for %s, which is not one of the accounts", seq, m.To)
	}
	address := s.o.sendAt(s.index%len(s.accounts), s.index/len(s.accounts))
	if s.o.Reconnect {
		address = s.o.sendAt(account, seq/len(s.accounts))
	} else if err := s.connect(ctx, address, m.Server); err != nil {
		return err
	}
	s.data = appendData(s.data[:0], m.Data)
	start := time.Now()
	if s.o.PerSecond > 0 {
		start = s.start.Add(time.Duration(float64(seq) / s.o.PerSecond * float64(time.Second)))
		if !task.Sleep(ctx, time.Until(start)) {
			return ctx.Err()
		}
	}
	if err := s.connect(ctx, address, m.Server); err != nil {
		return err
	}
	if err := s.conn.deliver(m.From, m.To, s.data); err != nil {
		return fmt.Errorf("deliver message %d at %s: %w", seq, s.conn.RemoteAddr(), err)
	}
	s.acknowledged(account, start)
	if !s.o.Reconnect {
		return nil
	}
	defer s.hangUp()
	if err := s.conn.ask("QUIT"); err != nil {
		return fmt.Errorf("end the session at %s: %w", address, err)
	}
	return nil
}

// connect opens a session unless one is open.
func (s *sender) connect(ctx context.Context, address string, as Server) (err error) {
	if s.conn == nil {
		if s.conn, err = s.dialer.smtp(ctx, address, as); err != nil {
			return fmt.Errorf("connect to SMTP at %s: %w", address, err)
		}
	}
	return nil
}

func (s *sender) hangUp() {
	if s.conn != nil {
		s.conn.Close()
		s.conn = nil
	}
}
