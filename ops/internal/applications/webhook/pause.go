package webhook

import (
	"context"
	"errors"
	"slices"

	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Job is paused for each webhook separately, so that "webhook resume" can resume a single one.
var Job = &pause.Job{Name: "webhooks", Release: resumeRestored, Waits: func(v *state.View) (bool, error) {
	hooks, err := restoredHooks(v)
	return len(hooks) > 0, err
}}

func restoredHooks(v *state.View) ([]*storepb.Webhook, error) {
	hooks, err := v.Webhooks()
	return slices.DeleteFunc(hooks, func(h *storepb.Webhook) bool { return h.Paused != state.PausedByRestore }), err
}

func resumeRestored(ctx context.Context, s record.Store) error {
	v := s.View()
	hooks, failed := restoredHooks(v)
	v.Close()
	for _, h := range hooks {
		h.Paused = ""
		_, err := s.Propose(ctx, func(c *storepb.Command) {
			c.Op = &storepb.Command_PutWebhook{PutWebhook: &storepb.PutWebhook{Hook: h}}
		})
		failed = errors.Join(failed, err)
	}
	return failed
}
