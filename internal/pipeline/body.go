package pipeline

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store/replica"
	"github.com/quorumail/quorumail/store/storepb"
)

// Sink takes a message with all its recipients, or takes nothing.
type Sink interface {
	AddMessage(ctx context.Context, msg *storepb.AddMessage, write func(io.Writer) error) (*storepb.Result, error)
}

// SinkFunc is a function as a Sink.
type SinkFunc func(msg *storepb.AddMessage, write func(io.Writer) error) error

// AddMessage implements Sink.
func (f SinkFunc) AddMessage(_ context.Context, msg *storepb.AddMessage, write func(io.Writer) error) (*storepb.Result, error) {
	return nil, f(msg, write)
}

// Commit stores a body and proposes its message.
func Commit(ctx context.Context, r *replica.Replica, msg *storepb.AddMessage, write func(io.Writer) error) (*storepb.Result, error) {
	body, err := r.NewBody()
	if err != nil {
		return nil, err
	}
	defer body.Abort() // does nothing after AddMessage
	if err := WriteBody(body, msg, write); err != nil {
		return nil, err
	}
	return r.AddMessage(ctx, body, msg)
}

// WriteBody writes a message to body, and its summary to msg.
func WriteBody(body io.Writer, msg *storepb.AddMessage, write func(io.Writer) error) error {
	summarizer := mime.NewSummarizer()
	if err := write(io.MultiWriter(body, summarizer)); err != nil {
		return fmt.Errorf("write the message: %w", err)
	}
	summary := summarizer.Summary()
	msg.Summary = summary.Marshal()
	if msg.Origin.GetListener() == systemListener { // so that the trace finds it, like other mail
		id, _, _ := summary.Field("Message-ID")
		msg.Origin.MessageId = strings.TrimSpace(id)
	}
	return nil
}
