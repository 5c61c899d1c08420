package retention

import (
	"hash/fnv"
	"slices"
	"strconv"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/storepb"
)

const (
	// clockTolerance is by how much a node's clock may be wrong without a correction.
	clockTolerance = time.Hour
	maxCorrections = 8
)

// arrivals is what the job knows about when the messages of a folder came under its rule.
type arrivals struct {
	Rule        uint64       `json:"rule"`     // a hash of the rule's key and the folder's special use
	UIDNext     store.UID    `json:"uid_next"` // when the folder was last examined
	Corrections []correction `json:"corrections,omitempty"`
}

// correction replaces the save date of the messages in a range of UIDs.
type correction struct {
	First  store.UID `json:"first"`
	Last   store.UID `json:"last"`
	UnixMs int64     `json:"unix_ms"`
}

// arrivalTable has one record of an account for each of its folders in which mail expires.
var arrivalTable = record.Declare[arrivals]("retention-folder", record.OfAccount, record.Transient)

// Tables lists the tables of this package.
var Tables = record.Tables{arrivalTable, progressTable, ruleTable}

func arrivalKey(mb *storepb.Mailbox) string { return strconv.FormatUint(mb.Id, 10) }

// observe updates f.arrivals with the messages that came after the last pass.
func (f *folder) observe(s *survey) error {
	hash := fnv.New64a()
	hash.Write([]byte(f.rule.key() + "\x00" + f.SpecialUse))
	a, seen := &f.arrivals, f.arrivals.UIDNext
	sameRule := a.Rule == hash.Sum64()
	a.Rule, a.UIDNext = hash.Sum64(), store.UID(f.UidNext)
	if !sameRule {
		// An administrator previews a new rule. Nobody previews what happens when a folder is renamed,
		// or an account joins a group, so that mail counts as having just arrived.
		if f.rule.revision <= s.last.Revision && f.Messages > 0 {
			a.Corrections = []correction{{1, a.UIDNext - 1, s.now.UnixMilli()}}
		}
		return nil
	}
	if seen == a.UIDNext {
		return nil
	}
	earliest, latest := s.last.Started.Add(-clockTolerance).UnixMilli(), s.now.Add(clockTolerance).UnixMilli()
	c := correction{UnixMs: s.now.UnixMilli()}
	err := s.view.ScanEntriesFrom(f.account, store.MailboxID(f.Id), seen, func(uid store.UID, e *storepb.Entry) bool {
		if e.SaveDateUnixMs < earliest || e.SaveDateUnixMs > latest {
			if c.Last = uid; c.First == 0 {
				c.First = uid
			}
		}
		return true
	})
	if c.First != 0 {
		a.add(c)
	}
	return err
}

// add appends a correction. If there are too many, the two oldest merge, which only delays deletions.
func (a *arrivals) add(c correction) {
	list := append(slices.Clone(a.Corrections), c)
	if len(list) > maxCorrections {
		list[1].First, list[1].UnixMs = list[0].First, max(list[0].UnixMs, list[1].UnixMs)
		list = list[1:]
	}
	a.Corrections = list
}

// savedMs returns when a message was put into the folder.
func (a *arrivals) savedMs(uid store.UID, e *storepb.Entry) int64 {
	for _, c := range a.Corrections {
		if c.First <= uid && uid <= c.Last {
			return c.UnixMs
		}
	}
	return e.SaveDateUnixMs
}

func (a *arrivals) equal(other arrivals) bool {
	return a.Rule == other.Rule && a.UIDNext == other.UIDNext && slices.Equal(a.Corrections, other.Corrections)
}
