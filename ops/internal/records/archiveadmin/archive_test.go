package archiveadmin

import (
	"archive/zip"
	"bytes"
	"crypto/rand"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/archive"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

var onlyArchive = admin.MailFilter{Sources: []string{admin.SourceArchive}}

func TestSearchAcrossSourcesAndDomains(t *testing.T) {
	s := newSite(t)
	s.accept("x@far.test", an, "offer", "Hợp đồng mới")
	s.accept("y@far.test", binh, "bribe", "cash")
	s.accept(an, dung, "forged", "cash") // an unauthenticated sender does not make it own.test's mail
	s.rig.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: uint64(s.rig.Account(binh))}}})

	for want, f := range map[string]admin.MailFilter{
		"archive:offer archive:bribe archive:forged mailbox:offer mailbox:forged deleted:bribe": {},
		"archive:bribe deleted:bribe":   {Account: "Binh@own.test"},
		"archive:offer mailbox:offer":   {Text: "hop dong"},
		"archive:forged mailbox:forged": {Party: "dung@"},
		"archive:bribe":                 {Party: "y@far", Sources: onlyArchive.Sources},
		"mailbox:offer":                 {MessageID: "offer@far.test", Sources: []string{admin.SourceMailbox}},
		"deleted:bribe":                 {Subject: "RIB", Text: "cash", Sources: []string{admin.SourceDeleted}, Until: time.Now().Add(time.Hour)},
		"":                              {Since: time.Now().Add(time.Hour)},
	} {
		if got := s.find(s.auditor(), f); got != want {
			t.Errorf("%+v finds %q, want %q", f, got, want)
		}
	}
	if got, want := s.find(s.auditor("own.test"), admin.MailFilter{Text: "cash"}), "archive:bribe deleted:bribe"; got != want {
		t.Errorf("the auditor of own.test finds %q, want %q", got, want)
	}
	for _, m := range must(s.search(s.auditor(), admin.MailSearch{MailFilter: admin.MailFilter{Text: "cash"}})).Messages {
		text, err := s.readMessage(s.auditor("own.test"), admin.MailRef{Ref: m.Ref})
		if foreign := m.Subject == "forged"; foreign != errors.Is(err, store.ErrNotFound) || !foreign && text.Text != "cash\n" {
			t.Errorf("the auditor of own.test reads %s: %q, %v", m.Ref, text.Text, err)
		}
	}
	for _, bad := range []admin.MailSearch{{After: "archive/x"}, {After: "mailbox/1"}, {Limit: 501}, {MailFilter: admin.MailFilter{Sources: []string{"x"}}},
		{MailFilter: admin.MailFilter{Text: strings.Repeat("<", 200)}}} {
		if _, err := s.search(s.auditor(), bad); !errors.Is(err, store.ErrInvalid) {
			t.Errorf("%+v: %v", bad, err)
		}
	}
}

func TestSearchFindsAWrappedPhrase(t *testing.T) {
	s := newSite(t)
	s.accept("x@far.test", an, "body", "the purchase\r\n  order")
	s.accept("purchase\r\n\torder <x@far.test>", an, "header", "text")
	s.accept("x@far.test", an, "other", "purchase no order")
	if got, want := s.find(s.auditor(), admin.MailFilter{Text: "purchase order"}), "archive:body archive:header mailbox:body mailbox:header"; got != want {
		t.Errorf("found %q, want %q", got, want)
	}
}

func TestSearchResolvesTheAccount(t *testing.T) {
	s := newSite(t)
	s.accept("x@far.test", an, "offer", "text")
	s.accept("x@far.test", dung, "foreign", "text")
	s.rig.Do(&storepb.Command{Op: &storepb.Command_PutAlias{PutAlias: &storepb.PutAlias{Create: true, Alias: &storepb.Alias{Address: "sales@own.test", Targets: []string{an}}}}})
	s.rig.Do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Create: true, Domain: &storepb.Domain{Name: "brand.test", AliasOf: "own.test"}}}})
	s.rig.Do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: &storepb.PutDomain{Domain: &storepb.Domain{Name: "own.test", CatchAll: an}}}})
	const ofAn = "archive:offer mailbox:offer"
	for address, want := range map[string]string{"sales@own.test": ofAn, "an@brand.test": ofAn, "an+shop@own.test": ofAn, dung: "", "nobody@other.test": ""} {
		if got := s.find(s.auditor("own.test"), admin.MailFilter{Account: address}); got != want {
			t.Errorf("%s: found %q, want %q", address, got, want)
		}
	}
	for _, address := range []string{"ann@own.test", "nobody@other.test", "x@far.test"} {
		if _, err := s.search(s.auditor(), admin.MailSearch{MailFilter: admin.MailFilter{Account: address}}); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("%s: %v", address, err)
		}
	}
}

func TestUnavailableBodyIsNeverPassedOver(t *testing.T) {
	s := newSite(t)
	s.accept("x@far.test", an, "small", "text")
	var large strings.Builder
	for range 20_000 { // it does not compress to the size of an inline body
		large.WriteString(rand.Text() + "\r\n")
	}
	s.accept("x@far.test", an, "large", large.String())
	entries, _, _ := s.entriesFrom(2)
	s.rig.HideBody(store.EmailID(entries[0].Email))
	defer s.rig.EndOutage()

	if got := s.problems(admin.ArchiveVerifyRequest{}); !strings.Contains(got, "entry 2 (queue ID large) cannot be read") {
		t.Errorf("verify: %q", got)
	}
	page := must(s.search(s.auditor(), admin.MailSearch{MailFilter: admin.MailFilter{Text: "absent", Sources: onlyArchive.Sources}}))
	if len(page.Messages) != 1 || !page.Messages[0].Unread {
		t.Errorf("search: %+v", page)
	}
	if err := s.export(s.auditor(), admin.MailExport{Format: archive.FormatEML}, &bytes.Buffer{}); err == nil {
		t.Error("the export succeeded without the message")
	}
}

func TestHeadIsSignedAndSentOnceADay(t *testing.T) {
	s := newSite(t)
	s.set("archive.send_head_to", "notary@far.test")
	s.accept("x@far.test", an, "one", "text")
	for _, later := range []time.Duration{0, 0, 24 * time.Hour} {
		s.later = later
		must(0, s.RunJobs(t.Context()))
	}
	if len(s.letters) != 2 || len(s.jobs) != 2 || !s.letters[0].To[0].Remote {
		t.Fatalf("two days sent %+v, and audited %v", s.letters, s.jobs)
	}
	saved := must(s.signNow(t.Context(), admin.ArchiveSignRequest{}))

	s.newSecretsKey() // as after a restore without secrets.key
	s.accept("x@far.test", an, "two", "text")
	if head := must(s.signNow(t.Context(), admin.ArchiveSignRequest{})); head.PublicKey == saved.PublicKey {
		t.Error("the key was not replaced")
	}
	if r := must(s.verify(t.Context(), admin.ArchiveVerifyRequest{Head: &saved})); r.ProblemCount != 0 || r.Heads != 3 || r.Bodies != 2 {
		t.Errorf("verify: %+v", r)
	}

	restored, request := newSite(t), admin.ArchiveVerifyRequest{Head: &saved, Key: saved.PublicKey}
	if got := restored.problems(request); !strings.Contains(got, "the chain ends at entry 0") {
		t.Errorf("a truncated chain: %q", got)
	}
	restored.accept("x@far.test", an, "other", "text")
	if got := restored.problems(request); !strings.Contains(got, "the chain was rewritten") {
		t.Errorf("a rewritten chain: %q", got)
	}
	if got := restored.problems(admin.ArchiveVerifyRequest{Head: &saved}); !strings.Contains(got, "expected key") {
		t.Errorf("a head of another site: %q", got)
	}
}

func TestExpiryRespectsHoldsAndKeepsTheChain(t *testing.T) {
	s := newSite(t)
	s.accept("x@far.test", an, "held", "text")
	s.accept("x@far.test", binh, "old", "text")
	s.rig.Do(&storepb.Command{Op: &storepb.Command_PutLegalHold{PutLegalHold: &storepb.PutLegalHold{Create: true,
		Hold: &storepb.LegalHold{Name: "case", Accounts: []uint64{uint64(s.rig.Account(an))}}}}})
	s.set("archive.keep", "2d")
	expire := func(days time.Duration, want string) {
		t.Helper()
		for ; s.later < days*24*time.Hour; s.later += 24 * time.Hour {
			s.rig.Do(&storepb.Command{Op: &storepb.Command_Tick{Tick: &storepb.Tick{Ms: 24 * 3600_000}}})
		}
		must(0, s.expireDaily(t.Context()))
		if got := s.find(s.auditor(), onlyArchive) + s.problems(admin.ArchiveVerifyRequest{}); got != want {
			t.Errorf("after %d days: %q, want %q", days, got, want)
		}
	}
	expire(1, "archive:held archive:old")
	expire(3, "archive:held")

	var out bytes.Buffer
	must(0, s.export(s.auditor(), admin.MailExport{MailFilter: onlyArchive, Format: archive.FormatMbox}, &out))
	summary, r, err := archive.VerifyExport(must(zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))), "", nil)
	if err != nil || !summary.Complete || r.ProblemCount != 0 || r.Entries != 3 || r.Erased != 1 || r.Bodies != 1 {
		t.Errorf("the export: %+v, %+v, %v", summary, r, err)
	}

	s.rig.Do(&storepb.Command{Op: &storepb.Command_ReleaseLegalHold{ReleaseLegalHold: &storepb.ReleaseLegalHold{Name: "case"}}})
	expire(4, "")
	if !slices.Equal(s.jobs, []string{"archive.expire", "archive.expire"}) {
		t.Errorf("audited: %v", s.jobs)
	}
}

func TestClockThatJumpsAheadExpiresNothing(t *testing.T) {
	s := newSite(t)
	s.accept("x@far.test", an, "new", "text")
	s.set("archive.keep", "30d")
	for _, days := range []time.Duration{0, 3650, 3651, 1} {
		s.later = days * 24 * time.Hour
		must(0, s.expireDaily(t.Context()))
		if got := s.find(s.auditor(), onlyArchive); got != "archive:new" {
			t.Fatalf("with a clock %d days ahead, the archive has %q", days, got)
		}
	}
}

func TestRecalledCopiesCountAsDeleted(t *testing.T) {
	s := newSite(t)
	for i, to := range []string{dung, an, an} {
		m := s.accept("x@far.test", to, []string{"foreign", "first", "second"}[i], "cash")
		ref := &storepb.RecallRef{Account: uint64(s.rig.Account(to)), Place: uint32(state.InMailbox), Container: m.Mailbox, Number: m.Uid}
		s.rig.Do(&storepb.Command{Op: &storepb.Command_RecallMessages{RecallMessages: &storepb.RecallMessages{Recall: uint64(i), KeepMs: 60_000, Copies: []*storepb.RecallRef{ref}}}})
	}
	s.accept("x@far.test", binh, "removed", "cash")
	s.rig.Do(&storepb.Command{Op: &storepb.Command_RemoveAccount{RemoveAccount: &storepb.RemoveAccount{Account: uint64(s.rig.Account(binh))}}})

	deleted := admin.MailFilter{Sources: []string{admin.SourceDeleted}}
	if got, want := s.find(s.auditor(), deleted), "deleted:removed deleted:foreign deleted:first deleted:second"; got != want {
		t.Errorf("found %q, want %q", got, want)
	}
	for _, m := range must(s.search(s.auditor(), admin.MailSearch{MailFilter: deleted})).Messages {
		text, err := s.readMessage(s.auditor("own.test"), admin.MailRef{Ref: m.Ref})
		if foreign := m.Subject == "foreign"; foreign != errors.Is(err, store.ErrNotFound) || !foreign && text.Subject != m.Subject {
			t.Errorf("the auditor of own.test reads %s: %q, %v", m.Ref, text.Subject, err)
		}
	}
	var out bytes.Buffer
	deleted.Account = an
	must(0, s.export(s.auditor(), admin.MailExport{MailFilter: deleted, Format: archive.FormatEML}, &out))
	if _, r, err := archive.VerifyExport(must(zip.NewReader(bytes.NewReader(out.Bytes()), int64(out.Len()))), "", nil); err != nil || r.ProblemCount != 0 || r.Bodies != 2 {
		t.Errorf("the export: %+v, %v", r, err)
	}
}
