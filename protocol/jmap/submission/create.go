package submission

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/blob"
	"github.com/quorumail/quorumail/store/bodywait"
	"github.com/quorumail/quorumail/store/storepb"
)

// sending is the creation of one submission. Its record begins as what the client gave.
type sending struct {
	*Service
	record
	call  *jmapd.Call
	marks []*storepb.MemoChange // each on the condition that it is as it was read
}

// setProperties takes the properties that the client gave.
func (x *sending) setProperties(given map[string]json.RawMessage) error {
	var errs []error
	fields := map[string]any{"identityId": &x.IdentityID, "emailId": &x.EmailID, "envelope": &x.Envelope, "undoStatus": &x.UndoStatus}
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if jmap.IsNull(given[name]) {
			continue
		}
		if fields[name] == nil {
			errs = append(errs, jmap.InvalidProperty(name, "this property does not exist, or cannot be set"))
		} else if err := jmap.DecodeLenient(given[name], fields[name]); err != nil {
			errs = append(errs, jmap.InvalidProperty(name, "%v", err))
		}
	}
	if x.UndoStatus != "" && x.UndoStatus != pending && x.UndoStatus != final { // some clients say one of these, and the answer corrects it
		errs = append(errs, jmap.InvalidProperty("undoStatus", "undoStatus is set by the server"))
	}
	x.IdentityID, x.EmailID = x.call.Resolve(x.IdentityID), x.call.Resolve(x.EmailID)
	return jmap.JoinInvalid(errs...)
}

// withAllInvalid completes an invalidProperties error, because sending stops at the first invalid
// property. It returns other errors unchanged.
func (x *sending) withAllInvalid(ctx context.Context, err error) error {
	if !jmap.IsInvalidProperties(err) {
		return err
	}
	_, emailErr := x.findEmail(ctx)
	_, identityErr := x.identityAddress(ctx)
	var envelopeErr error
	if x.Envelope != nil {
		_, envelopeErr = x.Envelope.request(x.cfg.Now(), x.cfg.SMTP.Counts().Recipients)
	}
	return jmap.JoinInvalid(err, emailErr, identityErr, envelopeErr)
}

// sendOnce sends the email, unless that was done before, or at another node meanwhile.
func (x *sending) sendOnce(ctx context.Context) (*sent, error) {
	done, err := x.sendUnmarked(ctx)
	if err == nil {
		return done, nil
	}
	for _, mark := range x.marks {
		if other, _ := x.readMark(mark); other != nil {
			return other, nil
		}
	}
	if errors.Is(err, store.ErrConflict) {
		return nil, jmap.Refuse("forbiddenToSend", "another request has just submitted this message, and that submission was canceled or failed")
	}
	return nil, err
}

func (x *sending) sendUnmarked(ctx context.Context) (*sent, error) {
	if before, err := x.sentBefore(x.EmailID); before != nil || err != nil {
		return before, err
	}
	scratch := x.call.Memory().Scratch()
	defer scratch.Release()
	body, header, err := x.open(ctx, &scratch)
	if err != nil {
		return nil, err
	}
	defer body.Close()
	if header.Get("message-id") != "" { // without one, two messages with the same bytes may be meant
		digest := sha256.New()
		if _, err := io.Copy(digest, io.NewSectionReader(body, 0, body.Size())); err != nil {
			return nil, fmt.Errorf("read the email: %w", err)
		}
		if before, err := x.sentBefore(hex.EncodeToString(digest.Sum(nil))); before != nil || err != nil {
			return before, err
		}
	}
	return x.send(ctx, header, io.NewSectionReader(body, 0, body.Size()))
}

// thread asks the module for mail, which names one only for an email that is in the account.
func (x *sending) thread(ctx context.Context, emailID uint64) (string, error) {
	for _, m := range x.call.Modules() {
		if find := m.Referrers["Thread"]; find != nil {
			if ids, err := find(ctx, x.call, jmap.BlobID{Email: emailID}.String()); len(ids) > 0 || err != nil {
				return strings.Join(ids, ""), err
			}
		}
	}
	return "", nil
}

// findEmail returns the ID of the email to send, and sets x.ThreadID.
func (x *sending) findEmail(ctx context.Context) (_ store.EmailID, err error) {
	id, ok := jmap.ParseID('E', x.EmailID)
	if x.ThreadID, err = x.thread(ctx, id); err == nil && (!ok || x.ThreadID == "") {
		err = jmap.InvalidProperty("emailId", "email %.40q not found", x.EmailID)
	}
	return store.EmailID(id), err
}

func (x *sending) identityAddress(ctx context.Context) (string, error) {
	address, err := x.identities.address(ctx, x.call, x.IdentityID)
	if err == nil && address == "" {
		err = jmap.InvalidProperty("identityId", "identity %.40q not found", x.IdentityID)
	}
	return address, err
}

// open finds the email and its thread, and reads its header. The caller closes the body.
func (x *sending) open(ctx context.Context, scratch *membudget.Scratch) (blob.Reader, mime.Header, error) {
	id, err := x.findEmail(ctx)
	if err != nil {
		return nil, nil, err
	}
	stored, err := x.call.View().Email(id)
	if err != nil {
		return nil, nil, err
	}
	const buffersBytes = 3 << 20 // the top of the email, and frames to read and to write
	headerBytes := stored.RawBytes
	if summary, err := mime.UnmarshalHead(stored.Summary); err == nil {
		headerBytes = summary.HeaderBytes
	}
	if err := scratch.Need(min(buffersBytes, 4*stored.RawBytes) + mime.HeaderMemory(headerBytes)); err != nil {
		return nil, nil, err
	}
	body, err := bodywait.Open(ctx, nil, x.cfg.Store.OpenBody, store.BodyID(stored.BodyId))
	if err != nil {
		return nil, nil, err
	}
	top, err := io.ReadAll(io.NewSectionReader(body, 0, mime.MaxSearchedHeaderBytes)) // SMTP refuses a longer header
	if err != nil {
		return nil, nil, errors.Join(err, body.Close())
	}
	return body, mime.ParseHeader(top), nil
}

func (x *sending) send(ctx context.Context, header mime.Header, content *io.SectionReader) (_ *sent, err error) {
	r := x.record
	if r.Envelope, err = x.envelope(ctx, header); err != nil {
		return nil, err
	}
	now, limits := x.cfg.Now(), x.cfg.SMTP.Counts()
	request, err := r.Envelope.request(now, limits.Recipients)
	if err != nil {
		return nil, err
	}
	if r.SendAt = now.Add(request.Hold).UTC().Truncate(time.Second); request.Hold > shortHold {
		r.HeldBytes = content.Size()
		if err := x.checkHeld(r.HeldBytes); err != nil {
			return nil, err
		}
	}
	user := x.call.User
	request.User, request.Remote, request.TLS = smtpd.Identity{Account: user.Account, Address: user.Address}, user.Remote, user.TLS
	request.Content, request.Options.Size = content, content.Size()
	request.Record = func(receipt smtpd.Receipt) ([]*storepb.MemoChange, error) {
		r.begin(receipt)
		return x.memos(&r, request.Hold)
	}
	if refusal := x.cfg.SMTP.Submit(ctx, request); refusal != nil {
		return nil, r.Envelope.refused(refusal, limits)
	}
	return r.sent(), nil
}

func (r *record) sent() *sent { return &sent{r.ID, r.ThreadID, r.SendAt, r.UndoStatus} }

func (x *sending) envelope(ctx context.Context, header mime.Header) (*envelope, error) {
	switch identity, err := x.identityAddress(ctx); {
	case err != nil:
		return nil, err
	case len(email.Addresses(header.Get("from"))) == 0:
		return nil, invalidEmail("from", "the email has no From address")
	case x.Envelope == nil:
		return envelopeOf(header, identity)
	}
	return x.Envelope, nil
}

// No quota counts what is in the queues. So what an account has held for longer than it takes to undo a sending has a limit of its own.
const (
	shortHold    = 5 * time.Minute
	maxHeldBytes = 1 << 30
)

func (x *sending) checkHeld(moreBytes int64) error {
	all, err := x.submissions.All(x.call.View(), x.call.Account)
	for _, r := range all {
		held, _ := r["heldBytes"].(float64)
		moreBytes += int64(held)
	}
	if moreBytes > maxHeldBytes {
		return jmap.Refuse("overQuota", "an account can have at most %d MiB of scheduled mail", maxHeldBytes>>20)
	}
	return err
}

// memos are the record and its marks.
func (x *sending) memos(r *record, hold time.Duration) ([]*storepb.MemoChange, error) {
	value, err := json.Marshal(r.sent())
	if err != nil {
		return nil, err
	}
	for _, mark := range x.marks {
		mark.Value, mark.KeepMs = value, uint64((hold + markKeep).Milliseconds())
		r.Marks = append(r.Marks, mark.Key)
	}
	memos, err := x.submissions.Add(x.call.View(), x.call.Account, r.ID, r)
	return append(memos, x.marks...), err
}
