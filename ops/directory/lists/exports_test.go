package lists

import (
	"errors"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func TestPlaceholdersAndHashesDoNotLogIn(t *testing.T) {
	const digest = "5f4dcc3b5aa765d61d8327deb882cf99" // MD5 of "password"
	s := newSite(t)
	const list = "email,password,hash function\na@x.test,VALUE-BLOCKED\nb@x.test,D3S:" + digest + "\nc@x.test," + digest + ",MD5\nd@x.test," + digest
	if r, err := s.call(accounts, false, list, nil); err != nil || r.Doubtful != 1 || r.Refused != 1 || len(r.Lines[0].Notes) != 1 {
		t.Errorf("%+v, %v", r, err)
	}
	s.imports(accounts, list, "create create create hash")
	s.must(s.logIn("c@x.test", "password"))
	for address, cell := range map[string]string{"a@x.test": "VALUE-BLOCKED", "b@x.test": "D3S:" + digest, "c@x.test": digest} {
		if err := s.logIn(address, cell); !errors.Is(err, store.ErrDenied) {
			t.Errorf("%s with %s: %v", address, cell, err)
		}
	}
}

func TestExchangeMailboxesWithTheirAliases(t *testing.T) {
	s := newSite(t)
	const list = `PrimarySmtpAddress,DisplayName,EmailAddresses,RecipientTypeDetails,AccountDisabled
an@x.test,An,SMTP:an@x.test smtp:a@x.test smtp:info@x.test smtp:an@y.test,UserMailbox,True
info@x.test,Sales/Info,smtp:a@x.test,SharedMailbox,True
hop@x.test,Sales/Info,,RoomMailbox,True
guest@x.test,Guest,smtp:g@x.test,GuestMailUser,False`
	s.imports(accounts, list, "create create duplicate domain create duplicate create skipped")
	s.imports(accounts, list, "keep keep duplicate domain keep duplicate keep skipped")
	all := s.export(withHashes) + s.export(export.aliases)
	for _, want := range []string{"an@x.test,An,default,default,yes,,,", "no,,Sales-Info,", "no,,hop@x.test,", "a@x.test,an@x.test,alias"} {
		if !strings.Contains(all, want) {
			t.Errorf("%q is not in\n%s", want, all)
		}
	}
	s.imports(accounts, "email,aliases\nhop@x.test,a@x.test an@x.test", "keep taken taken")
}

func TestAliasesOfAccountsKeepToTheCallersScope(t *testing.T) {
	s := newSite(t)
	s.AddAccount("other@y.test")
	s.caller.Scope = admin.Scope{Domains: []string{"x.test"}}
	s.imports(accounts, "email,aliases,mailbox type\na@x.test,a@y.test b,Shared", "create denied create")
	if got := s.export(withHashes); !strings.Contains(got, "a@x.test,,default,default,no,,,") {
		t.Errorf("a domain administrator named a shared mailbox: %s", got)
	}
	s.caller.Families = []string{"account"}
	s.imports(accounts, "email,aliases\na@x.test,c", "keep denied")
}
