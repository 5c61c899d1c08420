package nameserver

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/admin"
	storerecord "github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

const (
	keysLast  = time.Hour
	keysEvery = 500 * time.Millisecond

	tlsaLabels = "_25._tcp."
)

// keyRecords holds each host's shownKeys as JSON under its ID. A record expires, so that a node that
// stays down or is downgraded has no TLSA record.
var keyRecords = storerecord.DeclareStrings("dns-keys", storerecord.OfSite, storerecord.Transient).Expiring(keysLast)

// Tables lists the tables of this package.
var Tables = storerecord.Tables{keyRecords, zoneRecords, shelfRecords}

// shownKeys are the keys that a host shows to other mail servers, or is about to.
type shownKeys struct {
	Hashes   []string `json:"hashes"`
	Foreseen bool     `json:"foreseen"`
}

func readKeys(v *state.View, hosts []Host) (map[string]shownKeys, error) {
	all := map[string]shownKeys{}
	for _, h := range hosts {
		if h.FrontEnd {
			all[h.ID] = hashKeys(h.Keys, h.Foreseen)
			continue
		}
		row, err := keyRecords.Get(v, storerecord.Site, h.ID)
		if err != nil {
			return nil, err
		}
		var keys shownKeys
		if json.Unmarshal([]byte(row.Value), &keys) == nil {
			all[h.ID] = keys
		}
	}
	return all, nil
}

// daneKeys are those that the TLSA records of a host name. A sender refuses a server that shows another key, and takes any where there is no record. So
// there are none unless all hosts of that name have said which they show.
func (g *generator) daneKeys(h Host) []string {
	if !h.Public || !g.zone.Ring.Signed() || g.zone.DANE == admin.DANEOff {
		return nil
	}
	for _, o := range g.Hosts {
		if keys := g.keys[o.ID]; o.Hostname == h.Hostname && (len(keys.Hashes) == 0 || !keys.Foreseen && g.zone.DANE != admin.DANEAlways) {
			return nil
		}
	}
	return g.keys[h.ID].Hashes
}

// unsafe tells a record by hand that would say which key one of our own hosts shows at port 25. Nobody would change it when the key changes.
func (z *stored) unsafe(rr dns.RR) bool {
	h := rr.Header()
	return slices.ContainsFunc(z.Exchangers, func(host string) bool {
		return h.Name == tlsaLabels+host && (h.Rrtype == dns.TypeTLSA || h.Rrtype == dns.TypeCNAME || h.Rrtype == dns.TypeNS) ||
			h.Rrtype == dns.TypeTLSA && (h.Name == "*._tcp."+host || h.Name == "*."+host)
	})
}

// announceKeys tells the cluster this node's keys while there are zones, until ctx ends.
func (s *Service) announceKeys(ctx context.Context) {
	var told []byte
	var at time.Time
	task.Every(ctx, keysEvery, func(ctx context.Context) {
		if len(s.Zones()) == 0 || !s.cfg.CaughtUp() {
			return
		}
		value := s.ownKeys()
		if value == nil || bytes.Equal(value, told) && time.Since(at) < keysLast/3 {
			return
		}
		ctx, cancel := context.WithTimeout(ctx, changeTime)
		defer cancel()
		if _, err := storerecord.Commit(ctx, s.cfg.Store, keyRecords.Put(storerecord.Site, s.cfg.Self, string(value))); err != nil {
			s.cfg.Logger.Debug("failed to publish this node's TLS keys for DANE", "pkg", "nameserver", "err", err)
			told = nil // it may have been written
			return
		}
		told, at = value, time.Now()
	})
}

// ownKeys is nil while this node has no certificate yet.
func (s *Service) ownKeys() []byte {
	keys, foreseen := s.cfg.Keys()
	if len(keys) == 0 {
		return nil
	}
	raw, _ := json.Marshal(hashKeys(keys, foreseen)) // none of its types can fail
	return raw
}

func hashKeys(keys [][]byte, foreseen bool) shownKeys {
	shown := shownKeys{Foreseen: foreseen}
	for _, key := range keys {
		sum := sha256.Sum256(key)
		shown.Hashes = append(shown.Hashes, hex.EncodeToString(sum[:]))
	}
	slices.Sort(shown.Hashes)
	return shown
}
