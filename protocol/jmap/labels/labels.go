package labels

import (
	"context"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/jmap/mailindex"
	"github.com/quorumail/quorumail/protocol/jmap/records"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const labelKind = "jmap-label"

// Tables lists the tables of this package.
var Tables = record.Tables{record.DeclareStrings(labelKind, record.OfAccount, record.UserData).
	Listed(record.Listing{Noun: "label", Prefix: "r", NameBy: "name", Random: "keyword"})}

const (
	maxLabels    = 200
	maxNameRunes = 100
)

var colorName = lazy.Regexp(`^[a-z]{1,20}$`)

func labelType() *records.Type {
	return &records.Type{Table: records.Table{Kind: labelKind, Max: maxLabels, MaxBytes: 2048},
		Properties: []string{"keyword", "name", "color"}, Immutable: []string{"keyword"}}
}

// Module has the type Label.
func Module() jmapd.Module {
	labels := labelType()
	return jmapd.Module{
		Capability: jmap.Own,
		Methods:    map[string]jmapd.Method{"Label/get": jmapd.Handle(labels.Get), "Label/set": jmapd.Handle(set)},
		States: func(ctx context.Context, c *jmapd.Call) (map[string]string, error) {
			current, err := labels.State(ctx, c)
			return map[string]string{"Label": current}, err
		},
	}
}

// set implements Label/set. Keywords are unique, so a repeated creation fails with alreadyExists.
func set(ctx context.Context, c *jmapd.Call, args *jmap.SetArgs) (*jmap.SetResult, error) {
	cluster, err := c.View().Cluster()
	if err != nil {
		return nil, err
	}
	if cluster.Version < store.FormatLabels {
		return nil, jmap.Fail("upgradeUnfinished", "%v", store.ErrUpgradeUnfinished)
	}
	labels := labelType()
	var idByKeyword map[string]string
	labels.Start = func(v *state.View, _ *records.Tx) error {
		all, err := labels.All(v, c.Account)
		idByKeyword = map[string]string{}
		for _, label := range all {
			idByKeyword[text(label, "keyword")] = text(label, "id")
		}
		return err
	}
	labels.Check = func(_ context.Context, _ *jmapd.Call, _, label jmap.Object) error {
		if err := check(label); err != nil {
			return err
		}
		id, keyword := text(label, "id"), text(label, "keyword")
		if other := idByKeyword[keyword]; other != "" && other != id {
			return &jmap.SetError{Type: "alreadyExists", Description: "another label has this keyword", ExistingID: other}
		}
		idByKeyword[keyword] = id
		return nil
	}
	return labels.Set(ctx, c, args)
}

func check(label jmap.Object) error {
	var errs []error
	keyword, name := text(label, "keyword"), text(label, "name")
	if flags, _ := mailindex.SplitKeywords([]string{keyword}); flags != 0 || !mailindex.ValidKeyword(keyword) || keyword != strings.ToLower(keyword) {
		errs = append(errs, jmap.InvalidProperty("keyword", "keyword must be a valid keyword in lower case, and not a system flag"))
	}
	if strings.TrimSpace(name) == "" || utf8.RuneCountInString(name) > maxNameRunes || strings.ContainsFunc(name, unicode.IsControl) {
		errs = append(errs, jmap.InvalidProperty("name", "name must have 1 to %d characters, and no control characters", maxNameRunes))
	}
	if !colorName().MatchString(text(label, "color")) {
		errs = append(errs, jmap.InvalidProperty("color", `color must be a name such as "green"`))
	}
	return jmap.JoinInvalid(errs...)
}

func text(label jmap.Object, property string) string {
	s, _ := label[property].(string)
	return s
}
