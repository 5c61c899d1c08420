package ldapclient

import (
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"
)

var exchangeSchema = Schema{RecipientType: []string{"msExchRecipientTypeDetails"}, Target: []string{"targetAddress"},
	Disabled: []string{"userAccountControl"}, Quota: []string{"mDBOverHardQuotaLimit"}}

func exchangeUser(dn string, attributes ...string) Person {
	values := map[string][]string{}
	for i := 0; i < len(attributes); i += 2 {
		if attributes[i+1] != "" {
			values[attributes[i]] = []string{attributes[i+1]}
		}
	}
	return exchangeSchema.person(ldap.NewEntry(dn, values), time.Now())
}

func TestRecipientTypes(t *testing.T) {
	for want, types := range map[Kind][]string{
		User:          {"", "1", "128", "2147483648", "2097152", "nonsense"},
		SharedMailbox: {"2", "4", "16", "32", "8589934592", "17179869184", "34359738368"},
		SystemMailbox: {"8192", "16384", "8388608", "536870912", "68719476736", "549755813888", "4398046511104", "70368744177664"},
	} {
		for _, value := range types {
			if got := exchangeUser("CN=x", "userAccountControl", "514", "msExchRecipientTypeDetails", value).Kind; got != want {
				t.Errorf("type %q: kind %d, want %d", value, got, want)
			}
		}
	}
	if got := exchangeUser("CN=x", "userAccountControl", "512", "msExchRecipientTypeDetails", "4").Kind; got != User {
		t.Errorf("an enabled shared mailbox has kind %d", got)
	}
}

func TestSystemMailboxesWithoutRecipientTypes(t *testing.T) {
	for cn, want := range map[string]Kind{
		"SystemMailbox{bb558c35-97f1-4cb9-8ff7-d53741dc928c}":            SystemMailbox,
		"DiscoverySearchMailbox {D919BA05-46A6-415f-80AD-7E09334BB852}":  SystemMailbox,
		"FederatedEmail.4c1f4d8b-8179-4148-93bf-00a95fa1e042":            SystemMailbox,
		"Migration.8f3e7716-2011-43e4-96b1-aba62d229136":                 SystemMailbox,
		"HealthMailbox0a1b2c3d4e5f60718293a4b5c6d7e8f9":                  SystemMailbox,
		"x,CN=Monitoring Mailboxes,CN=Microsoft Exchange System Objects": SystemMailbox,
		"krbtgt": SystemMailbox, "krbtgt_31337": SystemMailbox,
		"Migration.Team": User, "HealthMailbox": User, "Administrator": User, "krbtgt admins": User,
	} {
		if got := exchangeUser("CN=" + cn + ",DC=example").Kind; got != want {
			t.Errorf("%s: kind %d, want %d", cn, got, want)
		}
	}
}

func TestExchangeQuotas(t *testing.T) {
	for _, c := range []struct{ useDefaults, limit, want string }{
		{"TRUE", "100", ""}, {"TRUE", "", ""}, {"FALSE", "100", "100KiB"}, {"FALSE", "", "0"}, {"", "100", "100KiB"}, {"", "", ""},
	} {
		if got := exchangeUser("CN=x", "mDBUseDefaults", c.useDefaults, "mDBOverHardQuotaLimit", c.limit).Quota; got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
