package mailflow

import (
	"bytes"
	"context"
	"io"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/quorumail/quorumail/internal/pipeline"
	"github.com/quorumail/quorumail/queue"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/queue/letter"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// reserveBytes is how much a node may store per day below limits.min_free_disk. That is enough for
// about a thousand alerts.
const reserveBytes = 4 << 20

// ReserveLetters returns a sender of alerts for when the disk is too full for other mail. Each
// sender has its own daily allowance.
func (f *Flow) ReserveLetters() *letter.Sender {
	s := f.Letters()
	s.Store = reserveStore{f.Replica, rate.NewLimiter(rate.Limit(reserveBytes/(24*time.Hour).Seconds()), reserveBytes)}
	return s
}

// reserveStore is a letter.Store that uses the replica's reserve.
type reserveStore struct {
	replica   *replica.Replica
	allowance *rate.Limiter // in bytes
}

func (s reserveStore) AddMessage(ctx context.Context, msg *storepb.AddMessage, write func(io.Writer) error) (*storepb.Result, error) {
	body, err := s.replica.NewReservedBody()
	if err != nil {
		return nil, err
	}
	defer body.Abort() // does nothing after AddMessage
	if err := pipeline.WriteBody(body, msg, write); err != nil {
		return nil, err
	}
	if !s.allowance.AllowN(time.Now(), int(body.Size())) {
		return nil, store.Errorf(store.ErrNoSpace, "today's disk reserve for alerts (%d MiB) is used up", reserveBytes>>20)
	}
	return s.replica.AddMessage(ctx, body, msg)
}

// SendDirect makes one attempt to deliver a notification from memory to external addresses, with the
// routes, TLS policies and DKIM keys of queued mail. It needs no quorum and no disk space. It returns
// one outcome per address.
func (f *Flow) SendDirect(ctx context.Context, queueID string, text func(dsn.Language) (subject, body string), to []string) ([]queue.Outcome, error) {
	mail := pipeline.SystemMail{QueueID: queueID, Write: func(w io.Writer, to []string) error { return f.Letters().Write(w, text, to, queueID) }}
	for _, address := range to {
		mail.To = append(mail.To, pipeline.Direct(state.Recipient{Address: address, Remote: true})...)
	}
	var outcomes []queue.Outcome
	err := pipeline.Notification.Send(ctx, pipeline.SinkFunc(func(msg *storepb.AddMessage, write func(io.Writer) error) error {
		var raw bytes.Buffer
		if err := pipeline.WriteBody(&raw, msg, write); err != nil {
			return err
		}
		sent := f.refusals.Sender.Send(ctx, &queue.Message{QueueMessage: &storepb.QueueMessage{QueueId: queueID}, Summary: msg.Summary,
			Open: func(context.Context) (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(raw.Bytes())), nil }}, msg.Queued)
		byAddress := map[string]queue.Outcome{} // a repeated address has one entry
		for i, e := range msg.Queued {
			byAddress[strings.ToLower(e.Address)] = sent[i]
		}
		for _, address := range to {
			outcomes = append(outcomes, byAddress[strings.ToLower(address)])
		}
		return nil
	}), mail)
	return outcomes, store.IgnoreNotFound(err)
}
