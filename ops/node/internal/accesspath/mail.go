package accesspath

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/node/internal/urlkeys"
	"github.com/quorumail/quorumail/protocol/jmap/push"
	"github.com/quorumail/quorumail/protocol/jmap/submission"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
	"github.com/quorumail/quorumail/queue/dsn"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// findShares leaves out ACL entries that only deny rights. A share's id is "MAILBOX-ID GRANTEE".
func findShares(v *state.View, a *storepb.Account) (paths []path, err error) {
	entries, err := v.SharesOf(idOf(a))
	if err != nil {
		return nil, err
	}
	for _, e := range entries {
		if e.Granted == 0 {
			continue
		}
		mailbox, err := v.Mailbox(idOf(a), e.Mailbox)
		if err != nil {
			return nil, err
		}
		paths = append(paths, path{ID: fmt.Sprintf("%d %s", e.Mailbox, e.Who), Name: mailbox.Name, To: []string{e.Who}})
	}
	return paths, nil
}

// endShare keeps the entry's denials, which protect the mailbox from later grants to a group.
func (l *List) endShare(ctx context.Context, a *storepb.Account, p path) error {
	number, who, _ := strings.Cut(p.ID, " ")
	mailbox, err := strconv.ParseUint(number, 10, 64)
	if err != nil {
		return err
	}
	_, err = l.Store.Propose(ctx, func(c *storepb.Command) {
		c.Op = &storepb.Command_SetRights{SetRights: &storepb.SetRights{Account: a.Id, Mailbox: mailbox, Who: who}}
	})
	return err
}

func findForwarding(v *state.View, a *storepb.Account) ([]path, error) {
	index, err := scripts.ReadIndex(v, idOf(a))
	return each(index.Forwarding.Addresses, func(to string) path { return path{ID: to, To: []string{to}} }), err
}

// endForwarding removes one address. If the others can no longer be saved, as when one of them is
// an account that was removed since, it turns forwarding off.
func (l *List) endForwarding(ctx context.Context, a *storepb.Account, p path) error {
	return l.Scripts.Edit(ctx, idOf(a), func(d *scripts.Draft) error {
		rest := slices.DeleteFunc(slices.Clone(d.Forwarding.Addresses), func(to string) bool { return to == p.ID })
		if len(rest) > 0 && d.SetForwarding(scripts.Forwarding{Addresses: rest, KeepCopy: d.Forwarding.KeepCopy}) == nil {
			return nil
		}
		return d.SetForwarding(scripts.Forwarding{})
	})
}

// findScripts lists inactive scripts, too: the active one may include them.
func findScripts(v *state.View, a *storepb.Account) (paths []path, err error) {
	index, err := scripts.ReadIndex(v, idOf(a))
	if err != nil {
		return nil, err
	}
	for _, s := range index.Scripts {
		if !s.Sends {
			continue
		}
		text, err := scripts.ReadText(v, idOf(a), s.ID)
		if err != nil {
			return nil, err
		}
		p := path{ID: s.ID, Name: s.Name}
		if compiled, err := scripts.Check(text); err == nil { // one that is over a newer limit is listed all the same
			p.To = compiled.Destinations()
		}
		paths = append(paths, p)
	}
	return paths, nil
}

// disableScript deactivates a script and comments it out. The owner can still read their rules,
// but activating or including the script does not bring the redirects back.
func (l *List) disableScript(ctx context.Context, a *storepb.Account, p path) error {
	v := l.Store.View()
	text, err := scripts.ReadText(v, idOf(a), p.ID)
	if v.Close(); err != nil {
		return err
	}
	return l.Scripts.Edit(ctx, idOf(a), func(d *scripts.Draft) error {
		s := d.Find(func(s scripts.Script) bool { return s.ID == p.ID })
		if s == nil {
			return nil
		}
		s.Active = false
		return d.Put(s.Name, commentedOut(text))
	})
}

// commentedOut returns a script of comments only. Lines that would exceed the size limit are lost.
func commentedOut(script []byte) []byte {
	note := i18n.New("node.script-turned-off", "Turned off because it sends mail to other addresses.")
	out := fmt.Appendf(nil, "# %s\r\n# %s\r\n", note.Text, note.In(string(dsn.Vietnamese)))
	for line := range strings.FieldsFuncSeq(string(script), func(r rune) bool { return r == '\r' || r == '\n' }) {
		if line = "# " + line + "\r\n"; len(out)+len(line) <= scripts.MaxScriptBytes {
			out = append(out, line...)
		}
	}
	return out
}

func findScheduledMail(v *state.View, a *storepb.Account) ([]path, error) {
	list, err := submission.ListPending(v, idOf(a))
	return each(list, func(m submission.Pending) path {
		return path{ID: m.ID, Name: m.SendAt.Format(time.RFC3339), To: m.Recipients}
	}), err
}

func (l *List) cancelScheduledMail(ctx context.Context, a *storepb.Account, p path) error {
	return submission.CancelPending(ctx, l.Store, idOf(a), p.ID)
}

func findIdentities(v *state.View, a *storepb.Account) ([]path, error) {
	list, err := submission.ListCopyingIdentities(v, idOf(a))
	return each(list, func(i submission.CopyingIdentity) path { return path{ID: i.ID, Name: i.Email, To: i.Addresses} }), err
}

func (l *List) clearIdentity(ctx context.Context, a *storepb.Account, p path) error {
	return submission.ClearIdentityCopies(ctx, l.Store, idOf(a), p.ID)
}

func findPushSubscriptions(v *state.View, a *storepb.Account) ([]path, error) {
	list, err := push.Devices(v, idOf(a))
	return each(list, func(d push.Device) path { return path{ID: d.ID, To: []string{d.Host}} }), err
}

func (l *List) unsubscribe(ctx context.Context, a *storepb.Account, p path) error {
	return push.Unsubscribe(ctx, l.Store, idOf(a), p.ID)
}

// findIMAPURLs returns one path for all URLs that the account has authorized with IMAP URLAUTH.
func findIMAPURLs(v *state.View, a *storepb.Account) ([]path, error) {
	if exist, err := urlkeys.Exist(v, idOf(a)); err != nil || !exist {
		return nil, err
	}
	return []path{{}}, nil
}

func (l *List) revokeIMAPURLs(ctx context.Context, a *storepb.Account, _ path) error {
	return urlkeys.RemoveAll(ctx, l.Store, idOf(a))
}
