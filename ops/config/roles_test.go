package config

import (
	"testing"

	"github.com/quorumail/quorumail/store"
)

func TestForRole(t *testing.T) {
	_, c, err := Values{"name": "n1", "hostname": "n1.example.org", "data_dir": "/data", "listeners.dns": ":53"}.Compose("/node.toml")
	if err != nil {
		t.Fatal(err)
	}
	witness, replica := c.ForRole(store.RoleWitness), c.ForRole(store.RoleReplica)
	for _, other := range []*Config{witness, replica} {
		for name, address := range other.Listeners.ByName() {
			if (address != "") != (name == "admin") {
				t.Errorf("listener %s has the address %q", name, address)
			}
		}
	}
	if c.Listeners.SMTP == "" || replica.Limits != c.Limits {
		t.Errorf("a store node has %+v, and a replica has %+v", c, replica.Limits)
	}
	if l := witness.Limits; l.Cache.Of(64<<30) != leastMemory || l.MinFreeDiskBytes != witnessMinFreeBytes {
		t.Errorf("a witness has the limits %+v", l)
	}
	c.Limits.Cache, c.Limits.MinFreeDiskBytes = Memory{SizeBytes: 200 << 20}, 16<<20
	if l := c.ForRole(store.RoleWitness).Limits; l != c.Limits {
		t.Errorf("a witness ignores the configured limits: %+v", l)
	}
}
