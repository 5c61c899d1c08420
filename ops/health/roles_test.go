package health

import (
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
)

// witnessSite is the store nodes n1 and n2, the witness n3 and the replica n4, with nothing to find.
func witnessSite() Facts {
	f := wellSite()
	f.grow(4)
	f.Limits.RecoveryPoint, f.Limits.WitnessOutage = 5*time.Minute, 3*day
	witness, replica := &f.Nodes[2], &f.Nodes[3]
	witness.Role, witness.Vitals.Witness = store.RoleWitness.String(), NewWitness(witness.Vitals.Disk, 1<<30)
	replica.Role, replica.Voter, replica.RecoveryPointSeconds = store.RoleReplica.String(), false, new(1.5)
	return f
}

func TestRulesForRoles(t *testing.T) {
	const well, one = "Healthy. The cluster can tolerate 1 node failure.", "1 problem needs attention. The cluster can tolerate 1 node failure."
	busy := func(f *Facts) { f.Nodes[2].Vitals.Witness = NewWitness(f.Nodes[2].Vitals.Disk, 40<<30) }
	siteLost := func(f *Facts) {
		f.SeenBy, f.Nodes[3].Ready, f.Nodes[3].Vitals.Quorum, f.Nodes[3].RecoveryPointSeconds = "n4", false, false, new(40.0)
		for i := range 3 {
			f.Nodes[i].kill()
		}
	}
	for name, c := range map[string]struct {
		change         func(*Facts)
		sentence, keys string
	}{
		"healthy":            {func(*Facts) {}, well, ""},
		"witness down":       {func(f *Facts) { f.Nodes[2].kill() }, "n3 is down. Another node failure", "member.unreachable:n3"},
		"witness not ready":  {func(f *Facts) { f.Nodes[2].Ready = false }, "n3 is not ready. Another node failure", "ready.no:n3"},
		"witness full":       {func(f *Facts) { f.Nodes[2].fill() }, "the disk of n3 is full. Another node failure", "disk.full:n3"},
		"full in an outage":  {func(f *Facts) { f.Nodes[1].kill(); f.Nodes[2].fill() }, "Not accepting mail: a store node is out of service, and the disk of the witness n3", "member.unreachable:n2 disk.full:n3"},
		"witness small":      {busy, one, "witness.space:n3"},
		"small on day one":   {func(f *Facts) { busy(f); f.Site.Age = time.Hour }, well, "witness.space:n3"},
		"small in an outage": {func(f *Facts) { busy(f); f.Nodes[1].kill() }, "n2 is down", "member.unreachable:n2 witness.space:n3"},
		"small, one store": {func(f *Facts) {
			busy(f)
			f.Site.Age = time.Hour
			f.Nodes[1].Role = "replica"
			f.Nodes[1].Voter = false
			f.Nodes[1].RecoveryPointSeconds = new(1.0)
		}, "Running without redundancy", "witness.space:n3 setup.machines"},
		"rebuilding":           {func(f *Facts) { f.SingleCopy = 12 }, "Running without redundancy", "bodies.one-copy"},
		"two and a replica":    {func(f *Facts) { f.Nodes = append(f.Nodes[:2], f.Nodes[3]) }, "Running without redundancy", "setup.machines"},
		"one store node":       {func(f *Facts) { f.Nodes[1].Role = "witness" }, "Running without redundancy", "setup.machines"},
		"replica down":         {func(f *Facts) { f.Nodes[3].kill() }, one, "replica.unreachable:n4"},
		"store, replica down":  {func(f *Facts) { f.Nodes[1].kill(); f.Nodes[3].kill() }, "Mail is flowing, but n2 is down.", "member.unreachable:n2 replica.unreachable:n4"},
		"replica behind":       {func(f *Facts) { f.Nodes[3].RecoveryPointSeconds = new(301.0) }, one, "replica.behind:n4"},
		"no limit":             {func(f *Facts) { f.Nodes[3].RecoveryPointSeconds, f.Limits.RecoveryPoint = new(1e6), 0 }, well, ""},
		"replica being filled": {func(f *Facts) { f.Nodes[3].RecoveryPointSeconds = nil }, one, "replica.incomplete:n4"},
		"replica full":         {func(f *Facts) { f.Nodes[3].fill() }, one, "disk.full:n4"},
		"a slow link": {func(f *Facts) {
			n := &f.Nodes[3]
			n.Slow, n.Ready, n.Lag, n.Vitals.MissingBodies, n.Vitals.Unreached = true, false, 5000, 9, []string{"n3"}
		}, well, ""},
		"main site lost": {siteLost, "lost contact with the main site. Its recovery point is 40 seconds old.", "cluster.no-majority"},
	} {
		f := witnessSite()
		c.change(&f)
		checkReport(t, name, Judge(f), c.sentence, c.keys)
	}
}

func TestTwoNodesAreAdvisedToAddAWitness(t *testing.T) {
	f := wellSite()
	f.Nodes = f.Nodes[:2]
	if got := Judge(f).Findings[0].Remedy.EN; !strings.Contains(got, "quorumail invite --witness") {
		t.Errorf("the advice is %q", got)
	}
}

func TestWitnessEstimate(t *testing.T) {
	disk := Disk{FreeBytes: 11 << 30, ReserveBytes: 1 << 30}
	for _, c := range []struct {
		disk  Disk
		daily int64
		want  string
	}{
		{disk, 2 << 30, "about 5 days (10.0 GiB usable, 2.0 GiB of mail per day)"},
		{disk, 1 << 20, "more than a year (10.0 GiB usable, 1.0 MiB of mail per day)"},
		{disk, 0, "more than a year (10.0 GiB usable, no recent mail)"},
		{Disk{FreeBytes: 1 << 20, ReserveBytes: 1 << 30, Full: true}, 0, "about 0 minutes (0.0 MiB usable, no recent mail)"},
	} {
		if got := NewWitness(c.disk, c.daily).Estimate().Text; got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}
