package renewal

import (
	"context"

	"github.com/quorumail/quorumail/internal/pause"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store/state"
)

// Job is paused in a copy of the cluster, whose failed orders would use up the original's rate limits.
var Job = &pause.Job{Name: "acme", HasWork: func(v *state.View) (bool, error) {
	r, err := readRecord(v)
	return err == nil && (r.On || r.Stolen != nil), err
}}

// unlessPaused guards a method that leads to an order.
func unlessPaused[Req any](s *Service, method func(context.Context, Req) (admin.ClientCertificate, error)) func(context.Context, Req) (admin.ClientCertificate, error) {
	return func(ctx context.Context, r Req) (admin.ClientCertificate, error) {
		if err := Job.CheckLocal(s.cfg.Store); err != nil {
			return admin.ClientCertificate{}, err
		}
		return method(ctx, r)
	}
}
