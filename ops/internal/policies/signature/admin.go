package signature

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/unicode/norm"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/internal/policies/adminscope"
	"github.com/quorumail/quorumail/ops/internal/policies/footer"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const (
	maxTextBytes    = 8 << 10
	maxHTMLBytes    = 24 << 10
	maxPlaceholders = 100 // so that a filled template is bounded too
	maxPerDomain    = 200
	maxPerSite      = 2000
)

// Register adds the methods to the admin API.
func (s *Service) Register(server *admin.Server) {
	server.DescribeResource(Resource)
	server.Describe(
		admin.Method{Name: "signature.preview", Summary: "Show the signature and the disclaimer that an account's mail gets", Effect: admin.Reads,
			Who: admin.DomainAdmins, Subject: "address"},
		admin.Method{Name: "account.profile", Summary: "Show an account's directory fields", Effect: admin.Reads, Who: admin.DomainAdmins, Subject: "address"},
		admin.Method{Name: "account.profile.set", Summary: "Change an account's directory fields", Who: admin.DomainAdmins, Subject: "address", Logged: "fields"})
	admin.Handle(server, "signature.list", s.list)
	admin.Handle(server, "signature.set", s.set)
	admin.Handle(server, "signature.remove", s.remove)
	admin.Handle(server, "signature.preview", s.preview)
	admin.Handle(server, "account.profile", s.showProfile)
	admin.Handle(server, "account.profile.set", s.setProfile)
}

// named is a record with the name of its scope, which is "" if its account has been removed.
type named struct {
	stored
	name string
}

func readAll(v *state.View) (all []named, _ error) {
	rows, err := table.List(v, record.Site, "")
	for _, row := range rows {
		name, err := row.Value.Scope.Name(v)
		if store.IgnoreNotFound(err) != nil {
			return nil, err
		}
		all = append(all, named{row.Value, name})
	}
	return all, err
}

func (s stored) describe(name string) admin.Signature {
	return admin.Signature{Scope: name, Kind: s.Kind, Text: s.Text, HTML: s.HTML, ExternalOnly: s.ExternalOnly, Exempt: s.Text+s.HTML == ""}
}

func (s *Service) list(ctx context.Context, _ admin.Empty) ([]admin.Signature, error) {
	v, err := record.Latest(ctx, s.store)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	list := []admin.Signature{}
	all, err := readAll(v)
	for _, n := range all {
		if n.name != "" && admin.CallerOf(ctx).Manages(n.name) {
			list = append(list, n.describe(n.name))
		}
	}
	slices.SortFunc(list, func(a, b admin.Signature) int {
		return cmp.Or(cmp.Compare(a.Scope, b.Scope), cmp.Compare(b.Kind, a.Kind))
	})
	return list, err
}

// parse validates a request, except for its scope.
func parse(r admin.Signature) (none stored, _ error) {
	entry := stored{Kind: cmp.Or(r.Kind, admin.KindSignature), Text: normalise(r.Text), HTML: normalise(r.HTML), ExternalOnly: r.ExternalOnly}
	switch {
	case entry.Kind != admin.KindSignature && entry.Kind != admin.KindDisclaimer:
		return none, i18n.Errorf(store.ErrInvalid, "signature.kind", `the kind must be "signature" or "disclaimer"`)
	case r.Exempt != (entry.Text+entry.HTML == ""):
		return none, i18n.Errorf(store.ErrInvalid, "signature.content", "give either the text or HTML to add, or an exemption")
	}
	return entry, entry.check()
}

func (s *Service) set(ctx context.Context, r admin.Signature) (none admin.Empty, err error) {
	entry, err := parse(r)
	if err != nil {
		return none, err
	}
	_, err = record.Transact(ctx, s.store, func(v *state.View) (_ []record.Change, err error) {
		if entry.Scope, err = adminscope.Parse(ctx, v, r.Scope); err != nil {
			return nil, err
		}
		return []record.Change{table.Put(record.Site, keyOf(entry.Kind, entry.Scope), entry)}, checkLimits(v, entry)
	})
	return none, err
}

// normalise keeps the space at the end of "-- ", and leaves no control characters but LF and tab.
func normalise(s string) string {
	if strings.TrimSpace(s) == "" {
		return ""
	}
	return norm.NFC.String(strings.Trim(strings.Map(func(r rune) rune {
		if r == '\ufeff' || unicode.IsControl(r) && r != '\n' && r != '\t' {
			return -1
		}
		return r
	}, s), "\n"))
}

func (s stored) check() error {
	used := footer.Template{Text: s.Text, HTML: s.HTML}.Fields()
	if len(s.Text) > maxTextBytes || len(s.HTML) > maxHTMLBytes || len(used) > maxPlaceholders {
		return i18n.Errorf(store.ErrTooLarge, "signature.too-large", "the signature is too large: the limits are %d bytes of text, %d bytes of HTML and %d placeholders",
			maxTextBytes, maxHTMLBytes, maxPlaceholders)
	}
	known := append([]string{"name", "address"}, fieldNames()...)
	for _, name := range used {
		if !slices.Contains(known, name) {
			return errUnknownField(name, known)
		}
	}
	if !footer.IsClosed(s.HTML) {
		return i18n.Errorf(store.ErrInvalid, "signature.unclosed", "the HTML has a tag, a comment or an element that is not closed, which could hide the quoted text")
	}
	return nil
}

func checkLimits(v *state.View, entry stored) error {
	name, nameErr := entry.Scope.Name(v)
	all, err := readAll(v)
	if err := errors.Join(adminscope.RequireFormat(v), nameErr, err); err != nil {
		return err
	}
	inSite, inDomain := 0, 0
	for _, n := range all {
		switch {
		case n.name == "": // kept for an undelete
		case n.Kind == entry.Kind && n.Scope == entry.Scope:
			return nil
		case admin.DomainOf(n.name) == admin.DomainOf(name):
			inDomain++
			fallthrough
		default:
			inSite++
		}
	}
	if inSite >= maxPerSite || inDomain >= maxPerDomain {
		return i18n.Errorf(store.ErrOverQuota, "signature.too-many", "there are too many signatures: the limit is %d for a domain and %d for the site", maxPerDomain, maxPerSite)
	}
	return nil
}

// remove goes by the stored names, so that it also finds the record of a group that is gone.
func (s *Service) remove(ctx context.Context, r admin.Signature) (none admin.Empty, err error) {
	kind, name := cmp.Or(r.Kind, admin.KindSignature), adminscope.Canonical(r.Scope)
	_, err = record.Transact(ctx, s.store, func(v *state.View) ([]record.Change, error) {
		all, err := readAll(v)
		i := slices.IndexFunc(all, func(n named) bool { return n.name == name && n.Kind == kind })
		if err != nil || i < 0 {
			return nil, cmp.Or(err, i18n.Errorf(store.ErrNotFound, "signature.not-found", "%.320q has no signature of this kind", r.Scope))
		}
		return []record.Change{table.Delete(record.Site, keyOf(kind, all[i].Scope))}, adminscope.Check(ctx, v, all[i].Scope)
	})
	return none, err
}

func (s *Service) preview(ctx context.Context, r admin.SignaturePreviewRequest) ([]admin.Signature, error) {
	v, err := record.Latest(ctx, s.store)
	if err != nil {
		return nil, err
	}
	defer v.Close()
	a, err := accountAt(v, r.Address)
	if err != nil {
		return nil, err
	}
	from, err := smtp.ParseAddress(a.Address)
	if err != nil {
		return nil, err
	}
	if draft := (stored{Text: normalise(r.Text), HTML: normalise(r.HTML)}); draft.Text+draft.HTML != "" {
		values, err := valuesOf(v, a, from)
		if err := cmp.Or(err, draft.check()); err != nil {
			return nil, err
		}
		return []admin.Signature{draft.filled(values).describe("")}, nil
	}
	list := []admin.Signature{}
	filled, err := applicable(v, a, from)
	for _, f := range filled {
		name, err := f.Scope.Name(v)
		if err != nil {
			return nil, err
		}
		if !admin.CallerOf(ctx).Manages(name) {
			name = "" // another domain's group, or the site
		}
		list = append(list, f.describe(name))
	}
	return list, err
}
