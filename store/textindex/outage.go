package textindex

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/bodywait"
)

const (
	// outagePause is how long only local bodies are read after a body was unavailable. The next
	// attempt may hold up the indexing of new mail for a whole timeout.
	outagePause = time.Minute
	// outageLogEvery is the least time between two warnings about unavailable bodies.
	outageLogEvery = time.Hour
)

// outage opens bodies for the index, and backs off while fetching them fails.
type outage struct {
	mail   Mail
	logger *slog.Logger

	until  time.Time // only local bodies are read before it
	logged time.Time
}

func (o *outage) active() bool { return time.Now().Before(o.until) }

func (o *outage) openBody(ctx context.Context, id store.BodyID) (Body, error) {
	if o.active() {
		return bodywait.Local(ctx, o.mail.OpenBody, id)
	}
	body, err := o.mail.OpenBody(ctx, id)
	if errors.Is(err, store.ErrUnavailable) && ctx.Err() == nil {
		o.until = time.Now().Add(outagePause)
		if time.Since(o.logged) >= outageLogEvery {
			o.logger.Warn("failed to read a message for the search index; it will be indexed later", "pkg", "textindex", "err", err)
			o.logged = time.Now()
		}
	}
	return body, err
}
