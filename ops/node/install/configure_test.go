package install

import (
	"strings"
	"testing"

	"github.com/quorumail/quorumail/ops/config"
)

func TestInitAsksFirstWhetherTheMachineWasANode(t *testing.T) {
	for _, founds := range []bool{true, false} {
		var asked []string
		o := Options{Domain: "example.org", Ask: func(question, proposal string) (string, error) {
			asked = append(asked, question)
			return proposal, nil
		}}
		o.Init = founds
		if err := o.complete(config.Values{"hostname": "mail1.example.org"}, nil, config.DefaultDataDir); err != nil || len(asked) != 3 {
			t.Fatalf("%q: %v", asked, err)
		}
		for i, question := range asked {
			if strings.Contains(question, "Was this machine part of a cluster?") != (founds && i == 0) {
				t.Errorf("founding %v, question %d: %s", founds, i+1, question)
			}
		}
	}
}
