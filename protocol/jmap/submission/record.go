package submission

import (
	"context"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/store"
	storerecord "github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const submissionKind = "jmap-submission"

// record is an EmailSubmission as it is stored (RFC 8621 §7).
type record struct {
	ID             string                    `json:"id"` // idPrefix and the message's queue id
	IdentityID     string                    `json:"identityId"`
	EmailID        string                    `json:"emailId"`
	ThreadID       string                    `json:"threadId"`
	Envelope       *envelope                 `json:"envelope"`
	SendAt         time.Time                 `json:"sendAt"` // in UTC and whole seconds, so that its text sorts
	UndoStatus     string                    `json:"undoStatus"`
	DeliveryStatus map[string]deliveryStatus `json:"deliveryStatus"`
	// Notices arrive as mail, and are not listed here.
	DSNBlobIDs jmap.List[string] `json:"dsnBlobIds"`
	MDNBlobIDs jmap.List[string] `json:"mdnBlobIds"`

	// Clients do not see the rest.
	Open      bool             `json:"open,omitempty"`      // what the queues do may still change it
	Unrouted  int              `json:"unrouted,omitempty"`  // see smtpd.Receipt
	HeldBytes int64            `json:"heldBytes,omitempty"` // while it is pending
	Routes    map[string]route `json:"routes,omitempty"`    // of the recipients that are still queued
	Marks     [][]byte         `json:"marks,omitempty"`
}

const idPrefix = "S"

// The values of undoStatus.
const (
	pending  = "pending"
	final    = "final"
	canceled = "canceled"
)

func (r *record) queueID() string { return strings.TrimPrefix(r.ID, idPrefix) }

// maxRecords bounds an account's submissions, and so how many of them can wait in the queues.
const maxRecords = 2000

func newSubmissions() *records.Type {
	by := func(name string) func(jmap.Object) string { return func(r jmap.Object) string { return text(r, name) } }
	// RFC 8621 §7.3 calls sendAt "sentAt".
	return &records.Type{Table: records.Table{Kind: submissionKind, Max: maxRecords, MaxBytes: state.MaxMemoBytes},
		Properties: []string{"identityId", "emailId", "threadId", "envelope", "sendAt", "undoStatus", "deliveryStatus", "dsnBlobIds", "mdnBlobIds"},
		SortKeys:   map[string]func(jmap.Object) string{"emailId": by("emailId"), "threadId": by("threadId"), "sentAt": by("sendAt"), "sendAt": by("sendAt")},
		Condition:  condition}
}

// condition: RFC 8621 §7.3.
func condition(name string, value json.RawMessage) (func(jmap.Object) bool, error) {
	read := func(into any, want string) error {
		if json.Unmarshal(value, into) != nil {
			return jmap.InvalidArguments("%s must be %s", name, want)
		}
		return nil
	}
	switch name {
	case "identityIds", "emailIds", "threadIds":
		var ids []string
		return func(r jmap.Object) bool { return slices.Contains(ids, text(r, strings.TrimSuffix(name, "s"))) }, read(&ids, "a list of ids")
	case "undoStatus":
		var status string
		return func(r jmap.Object) bool { return r[name] == status }, read(&status, "a string")
	case "before", "after":
		var moment time.Time
		return func(r jmap.Object) bool { return sendAt(r).Before(moment) == (name == "before") }, read(&moment, "a date")
	}
	return nil, nil
}

func text(o jmap.Object, name string) string {
	s, _ := o[name].(string)
	return s
}

func sendAt(r jmap.Object) time.Time {
	t, _ := time.Parse(time.RFC3339, text(r, "sendAt")) // this package wrote it
	return t
}

// convert gives a value another type of the same JSON.
func convert[T any](value any) (out T, err error) {
	raw, err := json.Marshal(value)
	if err == nil {
		err = json.Unmarshal(raw, &out)
	}
	return out, err
}

// read finds a submission. store.ErrNotFound.
func (s *Service) read(v *state.View, account store.AccountID, id string) (*record, error) {
	stored, err := s.submissions.Read(v, account, id)
	if err != nil {
		return nil, err
	}
	if stored == nil {
		return nil, store.ErrNotFound
	}
	return convert[*record](stored)
}

// transact calls f, which ends by proposing a command, and starts again after a conflict.
func (s *Service) transact(ctx context.Context, account store.AccountID, f func(*state.View, *records.Tx) error) error {
	return storerecord.Retry(ctx, func() error {
		v := s.cfg.Store.View()
		defer v.Close()
		tx, err := s.submissions.Begin(v, account)
		if err != nil {
			return err
		}
		return f(v, tx)
	})
}

func (s *Service) commit(ctx context.Context, tx *records.Tx) error {
	_, err := tx.Commit(ctx, s.cfg.Store)
	return err
}
