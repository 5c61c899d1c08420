package dnssec

import (
	"slices"
	"time"

	"github.com/miekg/dns"

	"github.com/quorumail/quorumail/ops/nameserver/zone"
	"github.com/quorumail/quorumail/store"
)

const day = 24 * time.Hour

// After so long a key gets a successor.
const (
	zskLasts = 90 * day
	kskLasts = 365 * day
)

// Ring is the keys of a zone. The zero value is that of a zone that is not signed.
type Ring struct {
	Keys        []Key     `json:"keys,omitempty"`
	Leaving     bool      `json:"leaving,omitempty"` // signing shall end when the parent no longer promises it
	Parent      string    `json:"parent,omitempty"`  // what the parent was last seen to say; "": not known
	ParentSince time.Time `json:"parent_since,omitzero"`
}

// What the DS records of the parent say.
const (
	ParentNone    = "none"    // there are none: the signatures are not checked
	ParentFollows = "follows" // they name the active KSK
	ParentBehind  = "behind"  // they name only another KSK of the ring
	ParentForeign = "foreign" // they name none of the keys: resolvers that validate refuse the zone
)

// Signed tells whether there are keys.
func (r Ring) Signed() bool { return len(r.Keys) > 0 }

// Begin makes the first keys, or calls off the end of signing.
func (r *Ring) Begin(origin string, now time.Time, sealer Sealer) error {
	if r.Leaving = false; r.Signed() {
		return nil
	}
	if err := r.addKey(origin, Key{KSK: true, State: Active, Since: now}, sealer); err != nil {
		return err
	}
	return r.addKey(origin, Key{State: Active, Since: now}, sealer)
}

func (r *Ring) find(ksk bool, state string) *Key {
	if i := slices.IndexFunc(r.Keys, func(k Key) bool { return k.KSK == ksk && k.State == state }); i >= 0 {
		return &r.Keys[i]
	}
	return nil
}

func (r *Ring) rolling(ksk bool) bool {
	return r.find(ksk, Published) != nil || r.find(ksk, Retired) != nil
}

// Roll begins to replace the KSK or the ZSK. store.ErrConflict: that is under way, or the zone is not signed.
func (r *Ring) Roll(origin string, ksk bool, now time.Time, sealer Sealer) error {
	switch {
	case !r.Signed() || r.Leaving:
		return store.Errorf(store.ErrConflict, "DNSSEC is off or being turned off for the zone")
	case r.rolling(ksk):
		return store.Errorf(store.ErrConflict, "a rollover of this key is already in progress")
	}
	return r.addKey(origin, Key{KSK: ksk, State: Published, Since: now}, sealer)
}

// Advance takes the steps that are due. Within wait, all servers have a change and all resolvers have forgotten what was before.
// A ZSK is published before it signs (RFC 6781 §4.1.1.1). A new KSK signs beside the old one (§4.1.2), which only [Ring.Observe] removes.
func (r *Ring) Advance(origin string, now time.Time, wait time.Duration, sealer Sealer) error {
	if !r.Signed() || r.Leaving {
		return nil
	}
	r.Keys = slices.DeleteFunc(r.Keys, func(k Key) bool { return !k.KSK && k.State == Retired && now.Sub(k.Since) >= wait })
	for _, ksk := range []bool{false, true} {
		active, next := r.find(ksk, Active), r.find(ksk, Published)
		// A KSK that no parent names may be somebody's trust anchor.
		old := !ksk && now.Sub(active.Since) >= zskLasts || ksk && now.Sub(active.Since) >= kskLasts && r.Parent == ParentFollows
		switch {
		case next != nil && now.Sub(next.Since) >= wait:
			active.State, active.Since, next.State, next.Since = Retired, now, Active, now
			if ksk && r.Parent == ParentFollows {
				r.Parent, r.ParentSince = ParentBehind, now
			}
		case old && !r.rolling(ksk):
			if err := r.Roll(origin, ksk, now, sealer); err != nil {
				return err
			}
		}
	}
	return nil
}

// Observe takes the DS records that the parent has now, and removes the keys that nobody needs any more.
func (r *Ring) Observe(origin string, records []*dns.DS, now time.Time, wait time.Duration) {
	if !r.Signed() {
		return
	}
	if says := r.judge(origin, records); says != r.Parent {
		r.Parent, r.ParentSince = says, now
	}
	settled := now.Sub(r.ParentSince) >= wait
	switch {
	case r.Leaving && r.Parent == ParentNone && settled:
		*r = Ring{}
	case r.Parent == ParentFollows && settled:
		r.Keys = slices.DeleteFunc(r.Keys, func(k Key) bool { return k.KSK && k.State == Retired })
	}
}

func (r *Ring) judge(origin string, records []*dns.DS) string {
	switch {
	case len(records) == 0:
		return ParentNone
	case r.find(true, Active).NamedBy(origin, records):
		return ParentFollows
	case slices.ContainsFunc(r.Keys, func(k Key) bool { return k.KSK && k.NamedBy(origin, records) }):
		return ParentBehind
	}
	return ParentForeign
}

// DS is the record that the parent should have; nil: none.
func (r Ring) DS(origin string) *dns.DS {
	if !r.Signed() || r.Leaving {
		return nil
	}
	return r.find(true, Active).DNSKEY(origin).ToDS(dns.SHA256)
}

// Records are the keys, and what the parent is asked to have (RFC 7344 §4), or to remove (RFC 8078 §4).
func (r Ring) Records(origin string) (out []dns.RR) {
	for _, k := range r.Keys {
		out = append(out, k.DNSKEY(origin))
	}
	switch {
	case !r.Signed():
		return nil
	case r.Leaving:
		return append(out, &dns.CDS{DS: dns.DS{Hdr: zone.Header(origin, dns.TypeCDS, keyTTL), Digest: "00"}},
			&dns.CDNSKEY{DNSKEY: dns.DNSKEY{Hdr: zone.Header(origin, dns.TypeCDNSKEY, keyTTL), Protocol: 3, PublicKey: "AA=="}})
	}
	return append(out, r.DS(origin).ToCDS(), r.find(true, Active).DNSKEY(origin).ToCDNSKEY())
}
