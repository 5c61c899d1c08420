package directory

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/delegation"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// rightWords are the rights that most people mean. Letters (RFC 4314 §2.1) say it more finely.
var rightWords = []struct {
	word   string
	rights store.Rights
}{
	{"read", store.RightLookup | store.RightRead | store.RightSeen},
	{"write", store.AllRights &^ (store.RightCreate | store.RightDeleteMailbox | store.RightAdminister)},
	{"all", store.AllRights},
}

func parseRights(s string) (store.Rights, error) {
	for _, w := range rightWords {
		if s == w.word {
			return w.rights, nil
		}
	}
	if r, ok := store.ParseRights(s); ok && r != 0 && meansLetters(s) {
		return r, nil
	}
	return 0, store.Errorf(store.ErrInvalid, `%q is not valid as rights: use "read", "write", "all", or letters from "lrswipkxtea"`, s)
}

// wordOfLetters matches words that consist of ACL letters and could be meant as a permission or a
// role, and common misspellings of "read" and "write". It matches no letters in the standard order.
var wordOfLetters = lazy.Regexp(`^(?:read|write?|wirte|wrtie|wriet|wrte|raed|reda|erad|red|` +
	`edit|del|list|alter|alert|clear|creat|exec|extra|lead|set|take|ask|skip|star|track|trial|spec|special|direct|` +
	`steward|clerk|sale|desk|detail|least|wide|wild|place|relax|script|pick|talk|wait|exit|exist)(?:s|e?d|ers?)?$`)

// meansLetters tells ACL letters, which may be in any order, from words such as "edit" or "delete".
// Most words repeat a letter. So do two strings of rights that a script has joined, but they have
// "lr" or no vowel.
func meansLetters(s string) bool {
	repeats := len(slices.Compact(slices.Sorted(strings.SplitSeq(s, "")))) < len(s)
	return strings.Contains(s, "lr") || !strings.ContainsAny(s, "aei") || !repeats && !wordOfLetters().MatchString(s)
}

// sharedBoxes finds the mailboxes that an administrator names: "an@example.org/Projects", or the address alone for all of an account that is nobody's.
func sharedBoxes(v *state.View, name string) (owner *storepb.Account, boxes []*storepb.Mailbox, err error) {
	at := strings.IndexByte(name, '@')
	end := strings.IndexByte(name[max(at, 0):], '/')
	address, folder := name, ""
	if at >= 0 && end >= 0 {
		address, folder = name[:at+end], name[at+end+1:]
	}
	a, err := canonical(address)
	if err != nil {
		return nil, nil, err
	}
	if owner, err = v.AccountByAddress(a.Canonical()); err != nil {
		return nil, nil, ifNotFound(err, noSuchAccount(a))
	}
	id := store.AccountID(owner.GetId())
	switch {
	case folder != "":
		mb, err := v.MailboxByName(id, folder)
		if err != nil {
			return nil, nil, ifNotFound(err, i18n.New("directory.no-folder", "%s has no folder %s", a, folder))
		}
		return owner, []*storepb.Mailbox{mb}, nil
	case owner.GetShared() == "":
		return nil, nil, store.Errorf(store.ErrInvalid, "%s is a personal account: specify one folder, such as %s/INBOX", a, a)
	}
	boxes, err = v.Mailboxes(id)
	return owner, boxes, err
}

// Share gives somebody rights in a mailbox instead of those that he has there; without any, it takes them all away. who is an account, a group or
// "anyone"; denied rights are taken away, whatever else gives them. It acts as a site administrator, so "anyone" means all domains.
func (d *Directory) Share(ctx context.Context, mailbox, who string, rights store.Rights, denied bool) error {
	return d.share(ctx, mailbox, who, rights, denied, true)
}

// share is Share for any administrator. Without siteWide, "anyone" means the owner's domain.
func (d *Directory) share(ctx context.Context, mailbox, who string, rights store.Rights, denied, siteWide bool) error {
	if err := d.dropStaleGrant(ctx, mailbox, who); err != nil {
		return err
	}
	return d.setRights(ctx, mailbox, who, rights, denied, siteWide)
}

func (d *Directory) setRights(ctx context.Context, mailbox, who string, rights store.Rights, denied, siteWide bool) error {
	if who = strings.TrimSpace(who); !strings.EqualFold(who, state.Anyone) {
		a, err := canonical(who)
		if err != nil {
			return err
		}
		who = a.Canonical()
	} else {
		who = state.Anyone
	}
	var owner *storepb.Account
	var boxes []*storepb.Mailbox
	var cluster *storepb.ClusterRecord
	if err := d.read(ctx, func(v *state.View) (err error) {
		if cluster, err = v.Cluster(); err == nil {
			owner, boxes, err = sharedBoxes(v, mailbox)
		}
		return err
	}); err != nil {
		return err
	}
	for _, mb := range boxes {
		for _, negative := range []bool{false, true} {
			op := &storepb.SetRights{Account: owner.GetId(), Mailbox: mb.GetId(), Who: who, Negative: negative}
			if negative == denied {
				op.Rights = uint32(rights)
			} else if rights != 0 {
				continue
			}
			if !negative && op.Rights != 0 && cluster.GetVersion() >= store.FormatGuards {
				op.ByAdmin, op.SiteWide = true, siteWide && who == state.Anyone
			}
			if _, err := d.propose(ctx, "share "+mb.GetName()+" with "+who, func(cmd *storepb.Command) { cmd.Op = &storepb.Command_SetRights{SetRights: op} }); err != nil {
				return err
			}
		}
	}
	return nil
}

// NameShared makes an account nobody's: its mailboxes are the office's, below "Shared/" and the name. Where there is none of that address, it is made,
// without a password. "" makes it a person's again.
func (d *Directory) NameShared(ctx context.Context, address, name string) error {
	if _, err := d.accountAddress(address); err != nil {
		return err
	}
	err := d.SetAccount(ctx, address, AccountChange{Shared: &name})
	if !errors.Is(err, store.ErrNotFound) || name == "" {
		return err
	}
	return d.CreateShared(ctx, address, AccountChange{Shared: &name})
}

// CreateShared creates an account without a password, under an address that is not in use. c.Shared
// must be set.
func (d *Directory) CreateShared(ctx context.Context, address string, c AccountChange) error {
	a, err := d.accountAddress(address)
	if err != nil {
		return err
	}
	if err := d.free(ctx, a.Canonical()); err != nil {
		return err
	}
	record := &storepb.Account{Address: a.Canonical(), CreatedUnixMs: d.cfg.Now().UnixMilli()}
	if err := c.apply(record); err != nil {
		return err
	}
	_, err = d.propose(ctx, "create account "+a.Canonical(), func(cmd *storepb.Command) {
		cmd.Op = &storepb.Command_PutAccount{PutAccount: &storepb.PutAccount{Account: record, Create: true}}
	})
	return err
}

// Shares lists who may do what with which mailbox besides its owner, of one account or, with "", of all; and the accounts that are nobody's.
func (d *Directory) Shares(ctx context.Context, address string) (list []admin.Share, err error) {
	if address != "" {
		a, err := d.find(ctx, address)
		if err != nil {
			return nil, err
		}
		address = a.GetAddress()
	}
	list = []admin.Share{}
	err = d.read(ctx, func(v *state.View) error {
		return eachAccount(v, func(a *storepb.Account) error {
			if address != "" && a.GetAddress() != address {
				return nil
			}
			shares, err := sharesOf(v, a)
			list = append(list, shares...)
			return err
		})
	})
	return list, err
}

func sharesOf(v *state.View, a *storepb.Account) (list []admin.Share, err error) {
	id := store.AccountID(a.GetId())
	boxes, err := v.Mailboxes(id)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(boxes, func(a, b *storepb.Mailbox) int { return strings.Compare(a.GetName(), b.GetName()) })
	entries, err := v.SharesOf(id)
	if err != nil {
		return nil, err
	}
	members, err := delegation.Members(v, id)
	if err != nil {
		return nil, err
	}
	modes := map[[2]string]delegation.Mode{}
	for _, m := range members {
		modes[[2]string{"INBOX", m.Who}] = m.Mode
	}
	acls := map[store.MailboxID][]state.ACLEntry{}
	for _, e := range entries {
		if !e.Removed {
			acls[e.Mailbox] = append(acls[e.Mailbox], e)
		}
	}
	for _, mb := range boxes {
		for _, e := range acls[store.MailboxID(mb.GetId())] {
			list = append(list, admin.Share{Mailbox: a.GetAddress() + "/" + mb.GetName(), SharedName: a.GetShared(), Who: e.Who, Rights: e.Granted.String(),
				Denied: e.Denied.String(), SiteWide: e.SiteWide, Send: string(modes[[2]string{mb.GetName(), e.Who}])})
		}
	}
	// Nobody sees it yet, and somebody should, unless it is a room or a group calendar. Those have their
	// address as their name.
	if len(list) == 0 && a.GetShared() != "" && a.GetShared() != a.GetAddress() {
		list = []admin.Share{{Mailbox: a.GetAddress(), SharedName: a.GetShared()}}
	}
	return list, nil
}

func (d *Directory) registerShares(s *admin.Server) {
	d.registerMembers(s)
	admin.Handle(s, "share.add", func(ctx context.Context, r admin.ShareRequest) (admin.Empty, error) {
		rights, err := parseRights(r.Rights)
		if err != nil {
			return admin.Empty{}, err
		}
		return done(d.share(ctx, r.Mailbox, r.Who, rights, r.Deny, admin.CallerOf(ctx).Site))
	})
	admin.Handle(s, "share.remove", func(ctx context.Context, r admin.ShareRequest) (admin.Empty, error) {
		return done(d.Share(ctx, r.Mailbox, r.Who, 0, false))
	})
	admin.Handle(s, "share.name", func(ctx context.Context, r admin.ShareRequest) (admin.Empty, error) {
		return done(d.NameShared(ctx, r.Mailbox, r.Name))
	})
	admin.Handle(s, "share.list", func(ctx context.Context, r admin.ShareRequest) ([]admin.Share, error) {
		return d.Shares(ctx, r.Mailbox)
	})
}
