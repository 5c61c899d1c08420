package dns

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"time"

	miekg "github.com/miekg/dns"
)

// NoFile as a path in [Config] says that there is no such file to read.
const NoFile = "none"

// Config is what a [Client] needs. The zero value asks as the rest of the machine does.
type Config struct {
	Servers    []string // "192.0.2.1", "[2001:db8::1]:5353"; port 53 if none is given. Empty: those of ResolvConf.
	ResolvConf string   // read when Servers is empty, and again when it changes; default /etc/resolv.conf, or NoFile
	HostsFile  string   // read before the first question, and again when it changes; default /etc/hosts, or NoFile

	// Validating are those of the servers, written alike, that check DNSSEC and that are reached on a way on which nobody can change an
	// answer. The AD bit of any other is worth nothing (RFC 4035 §4.9.3). If there are any, only they are asked.
	Validating []string

	Zones Zones // the site's own, which come before the hosts file and the servers; default: none

	Timeout  time.Duration // of one try; default: what ResolvConf says, or 3 s
	Attempts int           // rounds through all servers, at least 2; default: what ResolvConf says

	CacheEntries   int           // questions whose answers are kept; default 10,000
	CacheBytes     int           // of them as they were on the wire; in memory they are some times larger; default 8 MiB
	MinTTL         time.Duration // no answer is kept for less; default 0: as its owner says
	MaxTTL         time.Duration // no answer is kept for longer; default a day
	MaxNegativeTTL time.Duration // no absence is kept for longer; default 15 minutes, so that a mistake that was put right is soon seen

	Logger    *slog.Logger     // default: none
	Metrics   *Metrics         // default: counters that nobody reads
	Now       func() time.Time // for the cache; default time.Now
	Transport Transport        // default: UDP and TCP
}

// Transport carries one question to a server and brings what it answers, whatever that says. It returns only an answer to this question: the
// same ID and the same question section.
type Transport interface {
	// Exchange ends, at the latest, when ctx does; ctx has a deadline. tcp asks for a transport that does not truncate.
	Exchange(ctx context.Context, server netip.AddrPort, query *miekg.Msg, tcp bool) (*miekg.Msg, error)
}

const (
	defaultTimeout  = 3 * time.Second
	defaultAttempts = 2
)

func (c Config) withDefaults() Config {
	c.ResolvConf = cmp.Or(c.ResolvConf, "/etc/resolv.conf")
	c.HostsFile = cmp.Or(c.HostsFile, "/etc/hosts")
	c.CacheEntries = cmp.Or(c.CacheEntries, 10_000)
	c.CacheBytes = cmp.Or(c.CacheBytes, 8<<20)
	c.MaxTTL = cmp.Or(c.MaxTTL, 24*time.Hour)
	c.MaxNegativeTTL = cmp.Or(c.MaxNegativeTTL, 15*time.Minute)
	c.Logger = cmp.Or(c.Logger, slog.New(slog.DiscardHandler))
	c.Metrics = cmp.Or(c.Metrics, NewMetrics())
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Transport == nil {
		c.Transport = wire{}
	}
	return c
}

func (c Config) validate() error {
	switch {
	case c.Timeout < 0, c.Attempts < 0, c.CacheEntries < 0, c.CacheBytes < 0, c.MinTTL < 0, c.MaxTTL < 0, c.MaxNegativeTTL < 0:
		return errors.New("dns: limits must not be negative")
	case c.MinTTL > c.MaxTTL:
		return fmt.Errorf("dns: MinTTL %v is more than MaxTTL %v", c.MinTTL, c.MaxTTL)
	case len(c.Servers) == 0 && c.ResolvConf == NoFile:
		return errors.New("dns: Servers or ResolvConf is required")
	}
	return nil
}

// parseServer reads an address with or without a port.
func parseServer(s string) (netip.AddrPort, error) {
	if addr, err := netip.ParseAddr(s); err == nil {
		return netip.AddrPortFrom(addr, 53), nil
	}
	server, err := netip.ParseAddrPort(s)
	if err != nil || server.Port() == 0 {
		return netip.AddrPort{}, fmt.Errorf("dns: invalid server %q: use an IP address with an optional port", s)
	}
	return server, nil
}

func parseServers(list []string) ([]netip.AddrPort, error) {
	var servers []netip.AddrPort
	for _, s := range list {
		server, err := parseServer(s)
		if err != nil {
			return nil, err
		}
		servers = append(servers, server)
	}
	return servers, nil
}
