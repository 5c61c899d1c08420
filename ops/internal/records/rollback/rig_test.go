package rollback

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/undelete"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/state/statetest"
	"github.com/quorumail/quorumail/store/storepb"
)

// site has the account an@own.test, of id 1, and two others. Each command takes a second.
type site struct {
	*statetest.Alone
	t       *testing.T
	scripts *scripts.Keeper
	scope   admin.Scope
	since   time.Time
	steps   int // commands until the answer to one is lost
}

func newSite(t *testing.T) *site {
	s := &site{Alone: statetest.New(t), t: t, scope: admin.Scope{Site: true}}
	for _, address := range []string{"an@own.test", "binh@own.test", "chi@other.test"} {
		s.AddAccount(address)
	}
	s.scripts = scripts.New(scripts.Config{Store: s})
	return s
}

func (s *site) Propose(ctx context.Context, fill func(*storepb.Command)) (*storepb.Result, error) {
	s.Now = s.Now.Add(time.Second)
	res, err := s.Alone.Propose(ctx, fill)
	if s.steps--; s.steps == 0 {
		return nil, store.ErrUnknownOutcome
	}
	return res, err
}

func (s *site) do(c *storepb.Command) *storepb.Result {
	s.t.Helper()
	s.Now = s.Now.Add(time.Second)
	return s.Do(c)
}

func (s *site) breakIn() { s.since = s.Now.Add(time.Millisecond) }

func (s *site) read(f func(*state.View)) {
	v := s.View()
	defer v.Close()
	f(v)
}

// box finds or creates a mailbox.
func (s *site) box(name string) (id uint64) {
	s.read(func(v *state.View) { mb, _ := v.MailboxByName(1, name); id = mb.GetId() })
	if id == 0 {
		id = s.do(&storepb.Command{Op: &storepb.Command_CreateMailbox{CreateMailbox: &storepb.CreateMailbox{Account: 1, Name: name}}}).Id
	}
	return id
}

// put delivers a message, which describe knows by its name.
func (s *site) put(folder, name string) {
	body := &storepb.BodyRef{Id: fmt.Appendf(nil, "%-40s", name), RawBytes: 100, Epoch: 1}
	for _, server := range []string{statetest.ServerA, statetest.ServerB} {
		body.Quorum = append(body.Quorum, &storepb.Ack{Server: server, DataIncarnation: []byte(server)})
	}
	s.do(&storepb.Command{Op: &storepb.Command_AddMessage{AddMessage: &storepb.AddMessage{Body: body, QueueId: name, Targets: []*storepb.Target{{Account: 1, Mailbox: s.box(folder)}}}}})
}

var allUIDs = store.PackUIDs(store.UIDSet{{First: 1, Last: 99_999}})

func (s *site) transfer(from, to string, move bool) {
	s.do(&storepb.Command{Op: &storepb.Command_CopyMessages{CopyMessages: &storepb.CopyMessages{Account: 1, Mailbox: s.box(from), DestMailbox: s.box(to), Move: move, Uids: allUIDs}}})
}

func (s *site) mark(folder string) {
	s.do(&storepb.Command{Op: &storepb.Command_StoreFlags{StoreFlags: &storepb.StoreFlags{Account: 1, Mailbox: s.box(folder), Uids: allUIDs, Mode: state.FlagsAdd, Flags: uint32(store.FlagDeleted)}}})
}

func (s *site) expunge(folder string) {
	s.mark(folder)
	s.do(&storepb.Command{Op: &storepb.Command_Expunge{Expunge: &storepb.Expunge{Account: 1, Mailbox: s.box(folder), All: true}}})
}

func (s *site) drop(folder string) {
	s.do(&storepb.Command{Op: &storepb.Command_DeleteMailbox{DeleteMailbox: &storepb.DeleteMailbox{Account: 1, Mailbox: s.box(folder)}}})
}

func (s *site) rename(from, to string) {
	s.do(&storepb.Command{Op: &storepb.Command_RenameMailbox{RenameMailbox: &storepb.RenameMailbox{Account: 1, Mailbox: s.box(from), Name: to}}})
}

func (s *site) share(folder string, op *storepb.SetRights) {
	op.Account, op.Mailbox = 1, s.box(folder)
	s.do(&storepb.Command{Op: &storepb.Command_SetRights{SetRights: op}})
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// describe lists the account's messages and ACL entries.
func (s *site) describe() string {
	var lines []string
	s.read(func(v *state.View) {
		boxes, err := v.Mailboxes(1)
		s.must(err)
		for _, mb := range boxes {
			s.must(v.Entries(1, store.MailboxID(mb.Id), 1, func(_ store.UID, e *storepb.Entry) bool {
				email, _ := v.Email(store.EmailID(e.Email))
				lines = append(lines, mb.Name+":"+email.QueueId+strings.Repeat("(marked)", int(e.Flags&uint32(store.FlagDeleted))/int(store.FlagDeleted)))
				return true
			}))
			entries, _ := v.FolderRights(1, store.MailboxID(mb.Id))
			for _, e := range entries {
				lines = append(lines, fmt.Sprintf("%s=%s,%d,%d,%d,%d", mb.Name, e.Who, e.Granted, e.Denied, e.DomainOnly, e.UserGranted))
			}
		}
	})
	slices.Sort(lines)
	return strings.Join(lines, " ")
}

func (s *site) holds(want string) {
	s.t.Helper()
	if got := s.describe(); got != want {
		s.t.Fatalf("the account has\n%s\nwant\n%s", got, want)
	}
}

func (s *site) try(preview bool) (admin.Rollback, error) {
	service := New(Config{Store: s, Scripts: s.scripts, Undelete: undelete.New(s), Now: func() time.Time { return s.Now }})
	return service.rollback(s.t.Context(), admin.Caller{Scope: s.scope}, admin.RollbackRequest{Address: "An@own.test", Since: s.since}, preview)
}

// rollBack checks that the preview changes nothing, that nothing is left to do afterwards, and the codes of what is incomplete.
func (s *site) rollBack(incomplete ...string) admin.Rollback {
	s.t.Helper()
	before := s.describe()
	preview, err := s.try(true)
	s.must(err)
	s.holds(before)
	done, err := s.try(false)
	s.must(err)
	again, err := s.try(true)
	s.must(err)
	var codes []string
	for _, m := range preview.Incomplete {
		codes = append(codes, strings.TrimPrefix(m.Code, "rollback."))
	}
	if len(done.Failed)+len(again.Changes) > 0 || !slices.Equal(codes, incomplete) {
		s.t.Fatalf("failed: %+v; left: %+v; incomplete: %v, want %v", done.Failed, again.Changes, codes, incomplete)
	}
	return preview
}
