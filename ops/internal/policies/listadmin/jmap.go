package listadmin

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/listfile"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/queue/lists"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
)

// maxShownMembers bounds the members in one response. An owner finds the others by searching.
const maxShownMembers = 200

// Module returns the JMAP methods of the type MailingList, whose ids are the lists' addresses.
func (s *Service) Module() jmapd.Module {
	return jmapd.Module{Capability: jmap.Own, Methods: map[string]jmapd.Method{
		"MailingList/mine":          method(s.mine),
		"MailingList/subscribe":     method(s.subscribe),
		"MailingList/members":       method(s.ownMembers),
		"MailingList/changeMembers": method(s.changeOwnMembers),
	}}
}

var refusals = map[error]string{store.ErrNotFound: "notFound", store.ErrDenied: "forbidden", store.ErrInvalid: "invalidArguments", store.ErrTooLarge: "tooLarge"}

// method turns a refusal into an error of the method, with its reason.
func method[A, R any](f func(context.Context, *jmapd.Call, *A) (R, error)) jmapd.Method {
	return jmapd.Handle(func(ctx context.Context, c *jmapd.Call, args *A) (R, error) {
		res, err := f(ctx, c, args)
		for class, name := range refusals {
			if errors.Is(err, class) {
				return res, &jmap.MethodError{Type: name, Description: err.Error()}
			}
		}
		return res, err
	})
}

// userList is a list as one of its members or owners sees it.
type userList struct {
	Address string       `json:"address"`
	Name    string       `json:"name"`
	Status  lists.Status `json:"status,omitempty"` // "": the user is not a member
	IsOwner bool         `json:"isOwner"`
}

type accountArgs struct {
	AccountID string `json:"accountId"`
}

type mineResult struct {
	List []userList `json:"list"`
}

func (s *Service) mine(_ context.Context, c *jmapd.Call, _ *accountArgs) (mineResult, error) {
	v, res := c.View(), mineResult{[]userList{}}
	all, listsErr := lists.All(v)
	groups, err := v.GroupsOf(c.User.Address)
	if err = errors.Join(listsErr, err); err != nil {
		return res, err
	}
	for _, l := range all {
		shown := userList{Address: l.Address, Name: l.Name, IsOwner: slices.Contains(l.Owners, c.User.Account)}
		if slices.Contains(groups, l.Address) { // this spares the expansion of all other lists
			if shown.Status, err = statusOf(v, l, c.User.Account); err != nil {
				return res, err
			}
		}
		if shown.IsOwner || shown.Status != "" {
			res.List = append(res.List, shown)
		}
	}
	return res, nil
}

func statusOf(v *state.View, l lists.List, account store.AccountID) (lists.Status, error) {
	members, err := lists.MembersOf(v, l.Address)
	if i := slices.IndexFunc(members, func(m lists.Member) bool { return m.Account == account }); i >= 0 {
		return members[i].Status, err
	}
	return "", err
}

// errNotYours does not tell whether the list exists.
func errNotYours() error {
	return i18n.Errorf(store.ErrNotFound, "mailing-list.not-yours", "you have no such mailing list")
}

// audited records what a user does to a list.
func (s *Service) audited(ctx context.Context, c *jmapd.Call, name string, l lists.List, details map[string]any, do func() error) error {
	caller := admin.Caller{Name: c.User.Address, Via: admin.ViaSession, Account: c.User.Account, From: c.User.Remote.String()}
	return s.Audit(ctx, admin.Call{Caller: caller, Method: admin.Method{Name: name}, Subject: l.Address, Details: details}, do)
}

type subscribeArgs struct {
	AccountID  string `json:"accountId"`
	Address    string `json:"address"`
	Subscribed bool   `json:"subscribed"`
}

// subscribe lets a member leave and come back. Only an owner can make somebody a member.
func (s *Service) subscribe(ctx context.Context, c *jmapd.Call, a *subscribeArgs) (*subscribeArgs, error) {
	var l lists.List
	var before lists.Status
	err := s.read(ctx, func(v *state.View) (err error) {
		if l, err = listIn(v, a.Address); err == nil {
			before, err = statusOf(v, l, c.User.Account)
		}
		return store.IgnoreNotFound(err)
	})
	status, name := lists.Unsubscribed, "mailing-list.leave"
	if a.Subscribed {
		status, name = lists.Subscribed, "mailing-list.rejoin"
	}
	switch {
	case err != nil || before == status:
		return a, err
	case before == "":
		return nil, errNotYours()
	}
	return a, s.audited(ctx, c, name, l, nil, func() error { return lists.SetStatus(ctx, s.Store, l.Address, status, c.User.Address) })
}

// owned returns a list if the user is one of its owners.
func (s *Service) owned(ctx context.Context, c *jmapd.Call, address string) (lists.List, error) {
	l, err := s.find(ctx, address)
	if store.IgnoreNotFound(err) == nil && !slices.Contains(l.Owners, c.User.Account) {
		err = errNotYours()
	}
	return l, err
}

type membersArgs struct {
	AccountID string `json:"accountId"`
	Address   string `json:"address"`
	Search    string `json:"search"` // part of an address
}

type member struct {
	Address string `json:"address"`
	Status  string `json:"status"`
	Direct  bool   `json:"direct"`
}

type membersResult struct {
	List           []member `json:"list"`
	Total          int      `json:"total"`     // that match the search
	MayChange      bool     `json:"mayChange"` // false: the group comes from a directory
	MayAddExternal bool     `json:"mayAddExternal"`
}

func (s *Service) ownMembers(ctx context.Context, c *jmapd.Call, a *membersArgs) (res membersResult, err error) {
	l, err := s.owned(ctx, c, a.Address)
	if err != nil {
		return res, err
	}
	v := s.Store.View()
	defer v.Close()
	group, groupErr := v.Alias(l.Address)
	members, err := membersOf(v, l.Address, func(address string) bool { return smtp.DomainOf(address) == smtp.DomainOf(l.Address) })
	search := strings.ToLower(strings.TrimSpace(a.Search))
	members = slices.DeleteFunc(members, func(m admin.MailingListMember) bool { return !strings.Contains(strings.ToLower(m.Address), search) })
	res = membersResult{List: []member{}, Total: len(members), MayChange: group.GetSource() == "", MayAddExternal: l.OwnersAddExternal}
	for _, m := range members[:min(len(members), maxShownMembers)] {
		res.List = append(res.List, member{m.Address, m.Status, m.Direct})
	}
	return res, errors.Join(groupErr, err)
}

type changeArgs struct {
	AccountID string   `json:"accountId"`
	Address   string   `json:"address"`
	Add       []string `json:"add"`
	Remove    []string `json:"remove"`
	Resume    []string `json:"resume"`
	AddText   string   `json:"addText"`  // more members, as the owner typed or pasted them
	Language  string   `json:"language"` // of the error about AddText
}

func (s *Service) changeOwnMembers(ctx context.Context, c *jmapd.Call, a *changeArgs) (none struct{}, err error) {
	l, err := s.owned(ctx, c, a.Address)
	if err != nil {
		return none, err
	}
	if err := c.Memory().Grow(min(64*int64(len(a.AddText)), 32<<20)); err != nil { // its lines, cells and words
		return none, err
	}
	typed, err := listfile.ReadAddressField(a.AddText)
	if err != nil {
		return none, &jmap.MethodError{Type: "invalidAddresses", Description: i18n.FromError(err).In(a.Language)}
	}
	a.Add = append(a.Add, typed...)
	err = s.read(ctx, func(v *state.View) error {
		if err := checkOwnerAdds(v, l, a.Add); err != nil {
			return err
		}
		return s.CheckOwner(ctx, v, l.Address, a.Add, a.Remove)
	})
	if err != nil {
		return none, err
	}
	details := map[string]any{"add": a.Add, "remove": a.Remove, "resume": a.Resume}
	return none, s.audited(ctx, c, "mailing-list.members", l, details, func() error {
		if err := s.noteAdded(ctx, l, c.User.Account, a.Add); err != nil {
			return err
		}
		return s.changeMembers(ctx, l, admin.MailingListMembersRequest{Add: a.Add, Remove: a.Remove, Resume: a.Resume})
	})
}

// checkOwnerAdds keeps an owner within the list's domain, as its administrator is.
func checkOwnerAdds(v *state.View, l lists.List, addresses []string) error {
	for _, address := range addresses {
		address, err := canonical(address)
		if err != nil {
			return err
		}
		d, err := v.Domain(smtp.DomainOf(address))
		switch own := smtp.DomainOf(l.Address); {
		case errors.Is(err, store.ErrNotFound) && l.OwnersAddExternal:
		case store.IgnoreNotFound(err) != nil:
			return err
		case d.GetName() != own && d.GetAliasOf() != own:
			return i18n.Errorf(store.ErrDenied, "mailing-list.outside-domain", "%s is outside the list's domain: ask an administrator to add it", address)
		default:
			if err := checkNoList(v, address); err != nil {
				return err
			}
		}
	}
	return nil
}

// checkNoList refuses a local address that leads to a mailing list, which is not the owner's to feed.
func checkNoList(v *state.View, address string) error {
	recipients, err := v.Resolve(address)
	if slices.ContainsFunc(recipients, func(r state.Recipient) bool { return r.List }) {
		return i18n.Errorf(store.ErrDenied, "mailing-list.nested", "%s is a mailing list or leads to one: ask an administrator to add it", address)
	}
	return store.IgnoreNotFound(err)
}
