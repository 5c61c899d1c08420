package nemesis

import (
	"context"
	"fmt"
	"time"

	"github.com/quorumail/quorumail/jepsen/scanner"
)

// scannerFaults have mail put off, or taken and judged later. Their names say "scanner": no node is harmed.
func scannerFaults() []Fault {
	return []Fault{
		onScanner("scanner dies", scanner.Fault{Dead: true}),
		onScanner("scanner hangs", scanner.Fault{Hung: true}),
		onScanner("scanner is slow", scanner.Fault{Delay: 2 * time.Second}),
	}
}

func onScanner(name string, f scanner.Fault) Fault {
	return Fault{Name: name, Family: "scanner", Inject: func(_ context.Context, t *Target) (Done, error) {
		if t.Scanner == nil {
			return Done{}, fmt.Errorf("%w: there is no scanner without --checks", ErrNotHere)
		}
		t.Scanner.Fail(f)
		d := Done{Undo: func(context.Context) error { t.Scanner.Fail(scanner.Fault{}); return nil }}
		if f.Dead || f.Hung {
			d.Down = everyNode(t)
		}
		return d, nil
	}}
}
