package imapd

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// bookmark is a session between two commands, or within IDLE. A front end keeps it, and with it another node goes on where this one stopped.
type bookmark struct {
	Format                         int
	User                           *Identity `json:",omitempty"`
	Credentials                    string    `json:",omitempty"` // see Config.Credentials
	LoginName                      string    `json:",omitempty"`
	UTF8, CondStore, QResync, Rev2 bool      `json:",omitempty"`
	Plus                           bool      `json:",omitempty"`
	Commands, Failed               int       `json:",omitempty"` // before the login
	Idle                           string    `json:",omitempty"` // the tag of the IDLE that the client is in
	Mailbox                        *mailboxBookmark
	IssuedUnix                     int64 `json:",omitempty"` // 0: by a node before format 9
}

// bookmarkGrace is how much longer than the idle timeout a bookmark is valid. It allows for the
// failover itself, and for differences between the clocks of nodes.
const bookmarkGrace = 10 * time.Minute

// bookmarkFormat rises when a program before would misread a bookmark.
const bookmarkFormat = 1

// mailboxBookmark is a selected without its list of UIDs, which may be long and can be worked out again, as for QRESYNC.
type mailboxBookmark struct {
	Owner              store.AccountID
	ID                 store.MailboxID
	ReadOnly           bool `json:",omitempty"`
	Messages, Largest  uint32
	Told, ToldExpunges store.ModSeq
	Recent             store.UIDSet `json:",omitempty"`
	Saved              store.UIDSet `json:",omitempty"`
	Keywords           []string     `json:",omitempty"`
}

// between tells a front end that the client is answered, unless it has sent more.
func (s *session) between() error {
	if s.conn.Carried() == nil {
		return nil
	}
	if s.r.Settle(); !s.r.Between() { // a refused APPEND is not read to its end
		return nil
	}
	s.conn.Carried().Between()
	return s.rest()
}

// rest sends what was written, and to a front end the bookmark with it.
func (s *session) rest() error {
	if s.conn.Carried() == nil {
		return s.w.Flush()
	}
	return s.conn.Rest(s.bookmark(), s.w.Flush)
}

// bookmark is nil for a session that cannot go on elsewhere: what NOTIFY has told of other mailboxes is too much to keep.
// So are the results of search contexts.
func (s *session) bookmark() []byte {
	if s.notify != nil || s.sel != nil && len(s.sel.contexts) > 0 || s.ahead || s.user != nil && s.credentials == "" {
		return nil
	}
	e := s.enabled
	b := bookmark{Format: bookmarkFormat, User: s.user, Credentials: s.credentials, UTF8: e.utf8, CondStore: e.condStore, QResync: e.qresync, Rev2: e.rev2, Idle: s.idleTag}
	b.IssuedUnix = s.cfg.Now().Unix()
	if s.user == nil {
		b.Plus, b.Commands, b.Failed = s.plus, s.strange, s.failed
	} else if s.loginName != s.user.Address {
		b.LoginName = s.loginName
	}
	if sel := s.sel; sel != nil {
		b.Mailbox = &mailboxBookmark{Owner: sel.owner, ID: sel.id, ReadOnly: sel.readOnly, Messages: uint32(len(sel.uids)), Largest: sel.largest(),
			Told: sel.told, ToldExpunges: sel.toldExpunges, Recent: sel.recent, Keywords: sel.keywords}
		for _, uid := range sel.saved {
			b.Mailbox.Saved.Add(store.UID(uid))
		}
	}
	raw, _ := json.Marshal(b) // it has nothing that could fail
	return raw
}

// noteCredentials remembers under which credentials the client of a front end logged in. Without them its session stays at this node.
func (s *session) noteCredentials(account store.AccountID) {
	if s.conn.Carried() != nil && s.cfg.Credentials != nil {
		s.credentials, _ = s.cfg.Credentials(account)
	}
}

var (
	errCannotResume    = errors.New("imapd: the session cannot be resumed on this node")
	errBookmarkExpired = errors.New("imapd: the session state saved by the front end has expired")
)

// expired reports whether a bookmark is older than any live session's can be. Each response renews
// the bookmark, and a session that is silent for longer than the idle timeout is closed.
func (s *session) expired(b *bookmark) bool {
	if b.IssuedUnix == 0 {
		return s.cfg.RequireDatedBookmarks != nil && s.cfg.RequireDatedBookmarks()
	}
	return s.cfg.Now().Sub(time.Unix(b.IssuedUnix, 0)).Abs() > s.counts.Idle+bookmarkGrace
}

// resume goes on with a session that was at another node. The client notices nothing, or is told BYE.
func (s *session) resume(ctx context.Context, state []byte) {
	var b bookmark
	err := errCannotResume
	if json.Unmarshal(state, &b) == nil && b.Format == bookmarkFormat {
		err = s.restore(ctx, &b)
	}
	if err != nil {
		s.log.Info("failed to resume session", "err", err)
		if errors.Is(err, store.ErrUnavailable) {
			s.bye(imap.CodeUnavailable, "Service temporarily unavailable") // which lets the front end try another node
		} else {
			s.bye("", "Connection to the mail store was lost, log in again")
		}
		return
	}
	if b.Idle != "" {
		s.idleTag = b.Idle
		s.execute(ctx, &imap.Command{Tag: b.Idle, Name: "IDLE"})
	}
}

func (s *session) restore(ctx context.Context, b *bookmark) error {
	s.enabled = enabled{utf8: b.UTF8, condStore: b.CondStore, qresync: b.QResync, rev2: b.Rev2}
	s.plus, s.strange, s.failed = b.Plus, b.Commands, b.Failed
	if b.User == nil {
		return nil
	}
	if s.expired(b) {
		return errBookmarkExpired
	}
	// Behind the barrier this node knows all that the client was told, and of every changed password.
	if err := s.barrier(ctx); err != nil {
		return err
	}
	if _, err := s.verify(func() (Identity, error) { return *b.User, nil }); err != nil {
		return err
	}
	if s.credentials != b.Credentials || !s.conn.LogIn(b.User.Account, s.counts.SessionsPerUser) {
		return errCannotResume
	}
	s.user, s.loginName = b.User, b.LoginName
	s.conn.MustLogIn(time.Time{})
	s.attach()
	if b.Mailbox == nil {
		return nil
	}
	return s.view(func(v View) error { return s.reselect(v, b.Mailbox) })
}

func (s *session) reselect(v View, b *mailboxBookmark) error {
	sel := &selected{owner: b.Owner, id: b.ID, readOnly: b.ReadOnly, rights: store.AllRights, told: b.Told, toldExpunges: b.ToldExpunges, recent: b.Recent}
	sel.learn(b.Keywords)
	s.sel = sel
	err := s.lookUpRights(v)
	if err != nil {
		return err
	}
	mb, err := v.Mailbox(b.Owner, b.ID)
	if err != nil {
		return err
	}
	sel.resync = store.ModSeq(mb.GetResyncModseq())
	if sel.uids, err = b.knownUIDs(v); err != nil {
		return err
	}
	sel.share(v)
	for _, uid := range sel.uids {
		if b.Saved.Contains(store.UID(uid)) {
			sel.saved = append(sel.saved, uid)
		}
	}
	return nil
}

// knownUIDs works out the client's sequence numbers. Each message that it counts is still there, or was expunged after ToldExpunges. So these two
// sets, up to its largest UID, hold all that it counts; and if they are as many as it counts, they hold nothing else.
func (b *mailboxBookmark) knownUIDs(v View) (uids []uint32, err error) {
	mb, err := v.Mailbox(b.Owner, b.ID)
	if err != nil {
		return nil, err
	}
	if expungesKnownFrom(mb) > b.ToldExpunges || store.ModSeq(mb.GetHighestModseq()) < b.Told {
		return nil, errCannotResume
	}
	if shared := v.SharedUIDs(b.Owner, b.ID); shared != nil {
		n, _ := slices.BinarySearch(shared, b.Largest+1)
		uids = slices.Clone(shared[:n])
	} else if err := v.Entries(b.Owner, b.ID, 1, func(uid store.UID, _ *storepb.Entry) bool {
		if uint32(uid) <= b.Largest {
			uids = append(uids, uint32(uid))
		}
		return uint32(uid) < b.Largest
	}); err != nil {
		return nil, err
	}
	if err := v.ChangesSince(b.Owner, b.ID, b.ToldExpunges, func(c Change) bool {
		if c.Expunged && uint32(c.UID) <= b.Largest {
			uids = append(uids, uint32(c.UID))
		}
		return true
	}); err != nil {
		return nil, err
	}
	slices.Sort(uids)
	if uids = slices.Compact(uids); len(uids) != int(b.Messages) {
		return nil, errCannotResume
	}
	return uids, nil
}
