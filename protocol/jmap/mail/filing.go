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
func (a *account) readFiling(mailboxIDs, keywords any) (f filing, _ error) {
	var keywordsErr, mailboxesErr error
	f.keywords, keywordsErr = readKeywords(keywords)
	f.mailboxes, mailboxesErr = a.readMailboxIDs(mailboxIDs)
	return f, jmap.JoinInvalid(keywordsErr, mailboxesErr)
}

func (a *account) readMailboxIDs(value any) (list []store.MailboxID, _ error) {
	ids, err := members("mailboxIds", value)
	switch {
	case err != nil:
		return nil, err
	case len(ids) == 0:
		return nil, jmap.InvalidProperty("mailboxIds", "an email must be in a mailbox")
	case len(ids) > maxMailboxesPerEmail:
		return nil, jmap.Refuse("tooManyMailboxes", "an email can be in at most %d mailboxes", maxMailboxesPerEmail)
	}
	for _, id := range ids {
		m := store.MailboxID(a.number('M', id))
		if _, err := a.view.Mailbox(a.Owner, m); errors.Is(err, store.ErrNotFound) || !a.Rights(m).Has(store.RightLookup) {
			return nil, jmap.InvalidProperty("mailboxIds", "mailbox %.60q not found", id)
		} else if err != nil {
			return nil, err
		}
		list = append(list, m)
	}
	slices.Sort(list)
	return slices.Compact(list), nil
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

// members reads a set; null is an empty one. RFC 8621 §4.1.1 allows only true as a value, but
// several clients remove a member by setting it to false.
func members(property string, value any) ([]string, error) {
	set, ok := value.(jmap.Object)
	for _, v := range set {
		ok = ok && (v == true || v == false)
	}
	if !ok && value != nil {
		return nil, jmap.InvalidProperty(property, "%s must be an object whose values are true", property)
	}
	return slices.DeleteFunc(sortedKeys(set), func(name string) bool { return set[name] == false }), nil
}

// patched is how an email is to be filed after a patch.
func (a *account) patched(ctx context.Context, e mailindex.Email, given jmap.Patch) (filing, error) {
	patch, properties := jmap.Patch{}, []string{"mailboxIds", "keywords"}
	var unknown []string
	for _, path := range sortedKeys(given) {
		value := given[path]
		switch property, member, within := strings.Cut(path, "/"); {
		case within && property == "keywords":
			path = strings.ToLower(path)
		case within && property == "mailboxIds":
			path = property + "/" + a.call.Resolve(member)
		case !email.IsProperty(property):
			unknown = append(unknown, property)
			continue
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
	f, err := a.readFiling(after["mailboxIds"], after["keywords"])
	return f, jmap.JoinInvalid(jmap.InvalidProperties(unknown, "unknown Email property"), onlyChanged(before, after, "mailboxIds", "keywords"), err)
}
