package main

import (
	"fmt"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
)

// refusedFacts are the last refused logins of an account, for people.
func refusedFacts(a admin.Account) (facts [][]string) {
	for _, r := range a.RefusedLogins {
		text := fmt.Sprintf("%s  %s from %s on %s: %s", r.Last.Local().Format(time.DateTime), r.Protocol, r.From, r.Node, r.Reason)
		if !r.Until.IsZero() {
			text += ", until " + r.Until.Local().Format(time.DateTime)
		}
		if r.Times > 1 {
			text += fmt.Sprintf("; %d times since %s", r.Times, r.First.Local().Format(time.DateTime))
		}
		facts = append(facts, []string{"failed login", plain(text)})
	}
	if len(a.RefusedUnknown) > 0 {
		facts = append(facts, []string{"failed logins", "no answer from " + strings.Join(a.RefusedUnknown, ", ")})
	}
	return facts
}
