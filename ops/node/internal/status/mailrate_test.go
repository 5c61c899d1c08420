package status

import (
	"fmt"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store/state/statetest"
)

func TestDailyMailBytes(t *testing.T) {
	const h = time.Hour
	type batch struct {
		age      time.Duration
		messages int
	}
	for name, c := range map[string]struct {
		batches []batch // the oldest first
		want    float64 // messages per day
	}{
		"no mail":           {nil, 0},
		"only old mail":     {[]batch{{30 * day, 50}}, 0},
		"the first minutes": {[]batch{{time.Minute, 10}}, 240},
		"half a day":        {[]batch{{12 * h, 10}, {h, 10}}, 40},
		"an import":         {[]batch{{30 * day, 5}, {100 * h, 30}, {50 * h, 400}, {h, 30}}, 10},
		"sampled":           {[]batch{{24*h - time.Second, 1500}}, 1500},
	} {
		t.Run(name, func(t *testing.T) {
			s := statetest.New(t)
			now, account := s.Now.Add(60*day), s.AddAccount("an@example.test")
			for _, b := range c.batches {
				s.Now = now.Add(-b.age)
				for i := range b.messages {
					s.Send(statetest.Queued{ID: fmt.Sprint(int(b.age/h), "-", i), Accounts: []uint64{account}})
				}
			}
			v := s.View()
			defer v.Close()
			bytes, err := dailyMailBytes(v, now)
			// The bodies add a few percent.
			if got := float64(bytes) / metadataBytes; err != nil || got < c.want || got > 1.05*c.want {
				t.Errorf("%.1f messages per day, want %.0f; error %v", got, c.want, err)
			}
		})
	}
}
