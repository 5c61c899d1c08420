package mailflow

import (
	"testing"

	"github.com/quorumail/quorumail/ops/config"
)

func TestSourceAddressOfAnotherMachineIsReported(t *testing.T) {
	for source, want := range map[string]int{"": 0, "127.0.0.1": 0, "198.51.100.99": 1} {
		f := &Flow{Config: Config{Node: &config.Config{Name: "node1", Delivery: config.Delivery{Source: source}}}}
		if got := f.sourceFindings(); len(got) != want {
			t.Errorf("%q: %v", source, got)
		}
	}
}
