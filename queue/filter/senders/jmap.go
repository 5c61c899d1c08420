package senders

import (
	"context"
	"encoding/hex"
	"slices"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Service lets users list, add and remove their own decisions.
type Service struct {
	Store record.Store
	// IsLocal reports whether an address is in one of the site's domains.
	IsLocal func(smtp.Address) bool
}

// Module returns the JMAP methods of the type SenderDecision, which has no push.
func (s Service) Module() jmapd.Module {
	return jmapd.Module{Capability: jmap.Own, Methods: map[string]jmapd.Method{
		"SenderDecision/list":    jmapd.Handle(s.list),
		"SenderDecision/add":     jmapd.Handle(s.add),
		"SenderDecision/remove":  jmapd.Handle(s.remove),
		"SenderDecision/restore": jmapd.Handle(s.restore),
	}}
}

type listArgs struct {
	AccountID string `json:"accountId"`
	Address   string `json:"address"` // "": all senders
}

type listed struct {
	ID         string    `json:"id"`
	Address    string    `json:"address"`
	Verified   Choice    `json:"verified"`
	Unverified Choice    `json:"unverified"`
	DecidedAt  time.Time `json:"decidedAt"`
}

type listResult struct {
	List []listed `json:"list"`
}

func (s Service) list(_ context.Context, c *jmapd.Call, args *listArgs) (listResult, error) {
	rows, err := find(c.View(), c.User.Account, args.Address)
	result := listResult{List: []listed{}}
	for _, row := range rows {
		d := row.Value
		result.List = append(result.List, listed{hex.EncodeToString([]byte(row.Key)), d.Address, d.Verified, d.Unverified, d.Time})
	}
	return result, err
}

func find(v *state.View, account store.AccountID, address string) ([]record.Row[Decision], error) {
	if address == "" {
		return newestFirst(v, account)
	}
	a, valid := parseAddress(address)
	if !valid { // a From field can hold anything
		return nil, nil
	}
	key := KeyOf(a)
	return decisions.List(v, account, string(key[:]))
}

func parseAddress(text string) (a smtp.Address, valid bool) {
	a, err := smtp.ParseAddress(text)
	if err == nil {
		a.Domain, err = smtp.ASCIIDomain(a.Domain)
	}
	return a, err == nil && a.Domain != "" && len(a.Canonical()) <= maxAddressBytes
}

type addArgs struct {
	AccountID string `json:"accountId"`
	Address   string `json:"address"`
	Choice    Choice `json:"choice"`
}

// add has the effect of moving a verified message from the address.
func (s Service) add(ctx context.Context, c *jmapd.Call, args *addArgs) (struct{}, error) {
	a, valid := parseAddress(args.Address)
	switch {
	case !valid:
		return struct{}{}, jmap.Fail("invalidEmail", "%.100q is not an email address", args.Address)
	case args.Choice != Allow && args.Choice != Block:
		return struct{}{}, jmap.Fail("invalidArguments", `choice must be "allow" or "block"`)
	case args.Choice == Block && s.IsLocal(a):
		return struct{}{}, jmap.Fail("localAddress", "an address in this site's own domains cannot be blocked; use a filter instead")
	}
	_, err := record.Transact(ctx, s.Store, func(v *state.View) ([]record.Change, error) {
		return Report(v, c.User.Account, Sender{a, Verified}, false, args.Choice == Block)
	})
	return struct{}{}, err
}

type restoreArgs struct {
	AccountID  string `json:"accountId"`
	Address    string `json:"address"`
	Verified   Choice `json:"verified"`
	Unverified Choice `json:"unverified"`
}

// restore sets both choices about an external address, as list returned them, to undo a change.
// With two empty choices it removes the decision.
func (s Service) restore(ctx context.Context, c *jmapd.Call, args *restoreArgs) (struct{}, error) {
	a, valid := parseAddress(args.Address)
	choices := []Choice{"", Allow, Block}
	switch {
	case !valid || s.IsLocal(a):
		return struct{}{}, jmap.Fail("invalidEmail", "%.100q is not an external email address", args.Address)
	case !slices.Contains(choices, args.Verified) || !slices.Contains(choices, args.Unverified):
		return struct{}{}, jmap.Fail("invalidArguments", `each choice must be "allow", "block" or ""`)
	}
	_, err := record.Transact(ctx, s.Store, func(v *state.View) ([]record.Change, error) {
		key := KeyOf(a)
		row, err := decisions.Get(v, c.User.Account, string(key[:]))
		if err != nil {
			return nil, err
		}
		row.Value = Decision{Address: a.Canonical(), Verified: args.Verified, Unverified: args.Unverified}
		return save(v, c.User.Account, key, row)
	})
	return struct{}{}, err
}

type removeArgs struct {
	AccountID string `json:"accountId"`
	ID        string `json:"id"`
}

func (s Service) remove(ctx context.Context, c *jmapd.Call, args *removeArgs) (struct{}, error) {
	key, err := hex.DecodeString(args.ID)
	if err != nil || len(key) != len(Key{}) {
		return struct{}{}, jmap.Fail("invalidArguments", "%.100q is not the id of a sender decision", args.ID)
	}
	_, err = record.Commit(ctx, s.Store, decisions.Delete(c.User.Account, string(key)))
	return struct{}{}, err
}
