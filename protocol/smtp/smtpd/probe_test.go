package smtpd

import (
	"net/netip"
	"testing"

	"github.com/quorumail/quorumail/store"
)

func probesOf(secret string) store.AccountID {
	if secret == "secret" {
		return 77
	}
	return 0
}

func TestProbeSkipsPolicyAndReachesOnlyItsAccount(t *testing.T) {
	r := start(t, MX, func(c *Config) {
		c.Probes, c.AddressRate = probesOf, &fakeRate{taken: map[string]int{}}
		c.Checks = &fakeChecks{content: true, verdict: Verdict{Action: Reject}}
	})
	c := r.dial()
	c.expect("220 *")
	c.say("EHLO client.test", "250 *")
	c.say("MAIL FROM:<secret@drill.invalid>", "250 *")
	c.say("RCPT TO:<alice@example.test>", "550 *")
	c.say("RCPT TO:<secret@drill.invalid> NOTIFY=SUCCESS", "250 *")
	c.say("RCPT TO:<team@example.test>", "550 *")
	c.data(plainMessage, "250 *")
	if m := r.one().msg; len(m.Targets) != 1 || m.Targets[0].Account != 77 || len(m.Queued) > 0 || m.Origin != nil {
		t.Errorf("stored as %v", m)
	}
}

func TestProbeAddressIsUselessWithoutTheSecret(t *testing.T) {
	r := start(t, MX, func(c *Config) { c.Probes = probesOf })
	c := r.dial()
	c.expect("220 *")
	c.say("EHLO client.test", "250 *")
	c.say("MAIL FROM:<someone@elsewhere.example>", "250 *")
	c.say("RCPT TO:<secret@drill.invalid>", "55* *")
}

func TestLateProbeIsNotRelayedForATrustedNetwork(t *testing.T) {
	r := start(t, MX, func(c *Config) {
		c.Probes = probesOf
		c.TrustedNetworks = func() []netip.Prefix { return []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")} }
	})
	c := r.dial()
	c.expect("220 *")
	c.say("EHLO client.test", "250 *")
	c.say("MAIL FROM:<expired@DRILL.invalid>", "550 *")
}
