package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/store"
)

// Witness describes the disk of a witness, which takes the place of a store node that is down.
type Witness struct {
	HeldBodies int   `json:"held_bodies"` // message bodies that it holds now
	HeldBytes  int64 `json:"held_bytes"`
	// UsableBytes is the free space above the limit at which the witness refuses new mail.
	UsableBytes int64 `json:"usable_bytes"`
	// MailDailyBytes is how much mail the cluster has recently stored per day.
	MailDailyBytes int64 `json:"mail_daily_bytes"`
	// OutageSeconds is how long UsableBytes last with one store node down, at most MaxOutage.
	OutageSeconds int64 `json:"outage_seconds"`
}

// MaxOutage is the longest estimate of a witness's disk. An idle cluster has this estimate.
const MaxOutage = 365 * day

// NewWitness estimates how long a witness's disk lasts at a rate of mail.
func NewWitness(d Disk, mailDailyBytes int64) *Witness {
	w := &Witness{MailDailyBytes: mailDailyBytes}
	if !d.Full {
		w.UsableBytes = max(d.FreeBytes-d.ReserveBytes, 0)
	}
	w.OutageSeconds = int64(min(float64(w.UsableBytes)/float64(max(mailDailyBytes, 1))*day.Seconds(), MaxOutage.Seconds()))
	return w
}

// Outage returns OutageSeconds as a duration.
func (w Witness) Outage() time.Duration { return time.Duration(w.OutageSeconds) * time.Second }

// Estimate says how long the disk lasts, and on which figures that rests.
func (w Witness) Estimate() i18n.Message {
	lasts := i18n.New("health.witness-about", "about %s", Age(w.Outage()).AsMessage())
	if w.Outage() >= MaxOutage {
		lasts = i18n.New("health.witness-over-a-year", "more than a year")
	}
	if w.MailDailyBytes == 0 {
		return i18n.New("health.witness-estimate-idle", "%s (%s usable, no recent mail)", lasts, Size(w.UsableBytes))
	}
	return i18n.New("health.witness-estimate", "%s (%s usable, %s of mail per day)", lasts, Size(w.UsableBytes), Size(w.MailDailyBytes))
}

func (f Facts) storeNodeDown() bool {
	return slices.ContainsFunc(f.WithRole(store.RoleStore), func(n Node) bool { return n.Voter && !n.available() })
}

// singleStoreNode reports whether the witness holds the second copy of all new mail for lack of a
// second store node.
func (f Facts) singleStoreNode() bool { return len(f.WithRole(store.RoleStore)) == 1 }

// witnessRoom warns of a witness whose disk would not outlast the repair of a store node.
func (f Facts) witnessRoom(n Node) []Finding {
	if n.Vitals == nil || n.Vitals.Witness == nil || n.diskFull() || n.Vitals.Witness.Outage() >= f.Limits.WitnessOutage {
		return nil
	}
	estimate := n.Vitals.Witness.Estimate()
	if f.singleStoreNode() {
		return []Finding{NewFinding(Warning, "witness.space", n.Name,
			i18n.New("health.witness-alone", "with only one store node, the witness %s keeps all new mail, and its disk will last %s; then new mail is deferred", n.Name, estimate),
			i18n.New("health.witness-alone-remedy", "add a second store node (`quorumail invite`)"))}
	}
	if f.storeNodeDown() {
		return []Finding{NewFinding(Warning, "witness.space", n.Name,
			i18n.New("health.witness-filling", "a store node is out of service, and the disk of the witness %s will last %s; then new mail is deferred", n.Name, estimate),
			n.relieveWitness())}
	}
	found := NewFinding(Warning, "witness.space", n.Name,
		i18n.New("health.witness-small", "with one store node down, the disk of the witness %s would last only %s", n.Name, estimate),
		i18n.New("health.witness-small-remedy", "enlarge the witness's disk (`df -h %s`), or accept a shorter time with `quorumail set health.witness_outage DURATION`", cmp.Or(n.Vitals.BodyDisk, &n.Vitals.Disk).Path))
	if f.Site.Age < day {
		found.Severity = Advice // the mail of the first hours is mostly tests and imports
	}
	return []Finding{found}
}

// witnessFull is the finding of condition W4.
func (n Node) witnessFull() Finding {
	return NewFinding(Critical, "disk.full", n.Name,
		i18n.New("health.witness-full", "the disk of the witness %s is full (%s free, %s needed); while a store node is down, new mail is deferred",
			n.Name, wholeMiB(n.Vitals.FullestDisk().FreeBytes), wholeMiB(n.Vitals.FullestDisk().ReserveBytes+1<<20-1)),
		n.relieveWitness())
}

func (n Node) relieveWitness() i18n.Message {
	return i18n.New("health.witness-full-remedy", "the witness frees its space when there are at least two store nodes, and all are running and have caught up (`quorumail status --watch`); otherwise enlarge its disk (`df -h %s`)", n.Vitals.FullestDisk().Path)
}

// singleCopies is the finding of condition W5.
func (f Facts) singleCopies() []Finding {
	if f.SingleCopy == 0 {
		return nil
	}
	return []Finding{NewFinding(Warning, "bodies.one-copy", "",
		i18n.Plural("health.one-copy", f.SingleCopy, "old mail has only one copy: %d message is on a single running store node", "old mail has only one copy: %d messages are on a single running store node"),
		i18n.New("health.one-copy-remedy", "keep that node running until the other store node is back, or a new one has copied all mail (`quorumail status --watch`)"))}
}
