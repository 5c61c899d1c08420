package mail

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/email"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/store"
)

// filing is what can be changed of an email. Both lists are sorted.
type filing struct {
	mailboxes []store.MailboxID
	keywords  []string
}

// readFiling checks mailboxIds and keywords as encoding/json has read them.
func (a *account) readFiling(mailboxIDs, keywords any) (f filing, err error) {
	if f.keywords, err = readKeywords(keywords); err != nil {
		return f, err
	}
	ids, err := members("mailboxIds", mailboxIDs)
	switch {
	case err != nil:
		return f, err
	case len(ids) == 0:
		return f, jmap.InvalidProperty("mailboxIds", "an email must be in a mailbox")
	case len(ids) > maxMailboxesPerEmail:
		return f, jmap.Refuse("tooManyMailboxes", "an email can be in at most %d mailboxes", maxMailboxesPerEmail)
	}
	for _, id := range ids {
		m := store.MailboxID(a.number('M', id))
		if _, err := a.view.Mailbox(a.Owner, m); errors.Is(err, store.ErrNotFound) || !a.Rights(m).Has(store.RightLookup) {
			return f, jmap.InvalidProperty("mailboxIds", "mailbox %.60q not found", id)
		} else if err != nil {
			return f, err
		}
		f.mailboxes = append(f.mailboxes, m)
	}
	slices.Sort(f.mailboxes)
	f.mailboxes = slices.Compact(f.mailboxes)
	return f, nil
}

func readKeywords(value any) ([]string, error) {
	keywords, err := members("keywords", value)
	for i, k := range keywords {
		if !mailindex.ValidKeyword(k) {
			return nil, jmap.InvalidProperty("keywords", `invalid keyword %.120q: use 1 to %d ASCII characters other than space and ( ) { ] %% * " \`, k, store.MaxKeywordBytes)
		}
		keywords[i] = strings.ToLower(k)
	}
	slices.Sort(keywords)
	keywords = slices.Compact(keywords)
	if _, others := mailindex.SplitKeywords(keywords); len(others) > store.MaxKeywords {
		return nil, jmap.Refuse("tooManyKeywords", "an email can have at most %d keywords", store.MaxKeywords)
	}
	return keywords, err
}

// members reads a set; null is an empty one.
func members(property string, value any) ([]string, error) {
	set, ok := value.(jmap.Object)
	for _, v := range set {
		ok = ok && v == true
	}
	if !ok && value != nil {
		return nil, jmap.InvalidProperty(property, "%s must be an object whose values are true", property)
	}
	return sortedKeys(set), nil
}

// patched is how an email is to be filed after a patch.
func (a *account) patched(ctx context.Context, e mailindex.Email, given jmap.Patch) (filing, error) {
	patch, properties := jmap.Patch{}, []string{"mailboxIds", "keywords"}
	for path, value := range given {
		switch property, member, within := strings.Cut(path, "/"); {
		case within && property == "keywords":
			path = strings.ToLower(path)
		case within && property == "mailboxIds":
			path = property + "/" + a.call.Resolve(member)
		case !email.IsProperty(property):
			return filing{}, jmap.InvalidProperty(property, "unknown Email property")
		default:
			properties = append(properties, property)
		}
		patch[path] = value
	}
	selection, err := email.Select(properties, email.Args{})
	if err != nil {
		return filing{}, jmap.Refuse("invalidPatch", "%v", err)
	}
	defer a.call.Memory().Settle(a.call.Memory().Held()) // the email is read only to compare it
	before, err := a.emailObject(ctx, e, properties, selection)
	if err != nil {
		return filing{}, err
	}
	after := asDecoded(before)
	if err := patch.Apply(after); err != nil {
		return filing{}, err
	}
	if err := onlyChanged(before, after, "mailboxIds", "keywords"); err != nil {
		return filing{}, err
	}
	return a.readFiling(after["mailboxIds"], after["keywords"])
}
