package rules

import (
	"testing"
	"time"
)

func TestDatesAreInTheZoneOfTheSiteAtEveryNode(t *testing.T) {
	r := newRig(t)
	r.sorter.Zone = func() *time.Location { return time.FixedZone("", 7*3600) }
	r.put(r.an, "own", `require "date"; if allof (currentdate "zone" "+0700", date "date" "date" "2027-02-06") { fileinto :create "Tết"; }`)
	for _, ofNode := range []*time.Location{time.UTC, time.FixedZone("", -8*3600)} {
		r.Now = r.Now.In(ofNode)
		r.deliver(post{fields: "Date: Fri, 5 Feb 2027 17:00:00 +0000\r\n"})
	}
	r.want("an/Tết an/Tết")
}
