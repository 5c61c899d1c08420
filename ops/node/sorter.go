package node

import (
	"context"
	"io"
	"time"

	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/queue/rules"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
)

// newSorter makes what runs people's own rules.
func (n *node) newSorter() *rules.Sorter {
	return &rules.Sorter{Store: queueStore{n.replica}, Scripts: n.scripts, Directory: queueResolver{n.directory}, Limiter: n.rules.checks.outbound,
		Policy: n.rules.checks.policy, Letters: n.mailflow.letters(), Version: n.version, Metrics: n.figures.rules, Logger: n.log,
		Scan: n.rules.checks.scan, Budget: n.replica,
		Zone: func() *time.Location { return config.SiteTimeZone.From(n.directory.Lookup) }}
}

// PutBody implements rules.Store.
func (s queueStore) PutBody(ctx context.Context, c *storepb.RuledCopy, write func(io.Writer) error) error {
	body, err := s.NewBody()
	if err != nil {
		return err
	}
	defer body.Abort()
	if c.Summary, err = writeSummarized(body, write); err != nil {
		return err
	}
	c.ThreadKeys = replica.ThreadKeys(c.Summary)
	c.Body, err = body.Finish(ctx)
	return err
}
