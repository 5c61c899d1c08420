package imapd

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store/storepb"
)

// append: RFC 9051 §6.3.12, of several messages RFC 3502. Each message is streamed into a body; the OK leaves when all are durable on a majority and
// visible here.
func (s *session) append(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.AppendArgs)
	if err := s.cfg.Store.Ready(); err != nil { // also of a full disk
		return answer{}, err
	}
	to, err := s.destination(ctx, args.Mailbox)
	if err != nil {
		return answer{}, err
	}
	var in arriving
	defer in.abort()
	if err := s.receiveAll(ctx, to, &in, s.cfg.Limits.AppendMessages); err != nil {
		return answer{}, err
	}
	if err := s.stillMay(ctx, to); err != nil {
		return answer{}, err
	}
	res, err := s.handOver(ctx, &in)
	if err != nil {
		return answer{}, s.unlessGone(args.Mailbox, to, err)
	}
	return answer{code: appendUID(res)}, nil
}

// arriving are the messages of one command, until they are handed over.
type arriving struct {
	bodies   []Body
	messages []*storepb.AddMessage
	size     int64             // received so far
	parts    int               // of catenated messages
	replaced *storepb.Replaced // by REPLACE; nil: none
}

// abort drops the bodies. It does nothing to those that were handed over.
func (in *arriving) abort() {
	for _, b := range in.bodies {
		b.Abort()
	}
}

// receiveAll takes the messages of a command up to its end: it must be complete before anything is done.
func (s *session) receiveAll(ctx context.Context, to *place, in *arriving, most int) error {
	for {
		msg, err := s.r.NextAppend()
		switch {
		case err == io.EOF && len(in.messages) > 0:
			return nil
		case err != nil:
			return appendFailed(err)
		case len(in.messages) == most:
			return no(imap.CodeLimit, fmt.Sprintf("At most %d messages can be appended at once, nothing was done", most))
		}
		body, add, err := s.receive(ctx, to, in, msg)
		if err != nil {
			return err
		}
		in.bodies, in.messages = append(in.bodies, body), append(in.messages, add)
	}
}

// acceptPace is what the line to another node must carry, in bytes per second: that has to store the messages, too.
const acceptPace = 100_000

// handOver puts the messages into their mailbox, all or none, and takes out the one that they replace.
func (s *session) handOver(ctx context.Context, in *arriving) (res *storepb.Result, err error) {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.Limits.Accept+time.Duration(in.size/acceptPace)*time.Second)
	defer cancel()
	if len(in.messages) == 1 && in.replaced == nil {
		res, err = s.cfg.Store.AddMessage(ctx, in.bodies[0], in.messages[0])
	} else {
		res, err = s.cfg.Store.AppendMessages(ctx, in.bodies, &storepb.AppendMessages{Messages: in.messages, Replaced: in.replaced})
	}
	if err != nil {
		return nil, unknown("append", err)
	}
	s.writes.applied = true
	if len(res.GetPlaced()) != len(in.messages) {
		return nil, fmt.Errorf("append: the result has %d of %d messages", len(res.GetPlaced()), len(in.messages))
	}
	return res, nil
}

// appendUID names the new messages in their order (RFC 4315 §3, RFC 3502).
func appendUID(res *storepb.Result) imap.Code {
	var uids imap.NumSet
	for _, p := range res.GetPlaced() {
		uids.Add(p.GetUid())
	}
	return imap.CodeAppendUID(res.GetPlaced()[0].GetUidValidity(), uids)
}

// appendFailed: without more messages than none the command was no APPEND; the rest is the Reader's.
func appendFailed(err error) error {
	if err == io.EOF {
		return bad("Message expected")
	}
	return readFailed(err)
}

// receive streams a message into a new body and makes the command's message of it.
func (s *session) receive(ctx context.Context, to *place, in *arriving, msg *imap.AppendMessage) (Body, *storepb.AddMessage, error) {
	flags, keywords, err := s.parseFlags(msg.Flags)
	if err != nil {
		return nil, nil, err
	}
	flags, keywords = allowed(to.rights, flags, keywords)
	expectedBytes := msg.Size
	if msg.Catenate {
		expectedBytes = s.counts.MessageBytes
	} else if msg.Size == 0 {
		return nil, nil, errEmptyMessage
	}
	if err := s.lease.Load().Grow(appendBytes(expectedBytes)); err != nil {
		return nil, nil, err
	}
	body, err := s.cfg.Store.NewBody()
	if err != nil {
		return nil, nil, err
	}
	summarizer := mime.NewSummarizer()
	if out := io.MultiWriter(body, summarizer); msg.Catenate {
		err = s.catenate(ctx, to, in, out)
	} else {
		in.size += msg.Size
		err = copyLiteral(out, msg.Body, msg.Binary)
	}
	if err != nil {
		body.Abort()
		return nil, nil, err
	}
	date := msg.Date
	if date.IsZero() {
		date = s.cfg.Now()
	}
	_, offset := date.Zone()
	return body, &storepb.AddMessage{
		Summary: summarizer.Summary().Marshal(),
		Targets: []*storepb.Target{{
			Account: uint64(to.owner), Mailbox: uint64(to.id()), Flags: uint32(flags), Keywords: keywords,
			InternalDateUnix: date.Unix(), InternalDateZone: int32(offset / 60), EnforceQuota: true, Reader: s.readerOf(to.owner),
		}},
	}, nil
}

var errEmptyMessage = no(imap.CodeCannot, "Message is empty")

// copyLiteral copies a literal from the client. Bare line feeds become CRLF unless it is binary.
func copyLiteral(out io.Writer, literal io.Reader, binary bool) error {
	if !binary {
		out = mime.WithCRLF(out)
	}
	in := &source{r: literal}
	_, err := io.Copy(out, in)
	if in.err != nil {
		return readFailed(in.err)
	}
	return err
}

// source keeps errors of the connection apart from those of the body.
type source struct {
	r   io.Reader
	err error
}

// Read implements io.Reader.
func (s *source) Read(p []byte) (int, error) {
	n, err := s.r.Read(p)
	if err != nil && err != io.EOF {
		s.err = err
	}
	return n, err
}
