package textindex

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	dto "github.com/prometheus/client_model/go"

	mt "github.com/quorumail/quorumail/internal/mimetest"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
)

func (r *rig) lag() time.Duration {
	r.gather()
	var m dto.Metric
	if err := r.x.cfg.Metrics.Lag.Write(&m); err != nil {
		r.Fatal(err)
	}
	return time.Duration(m.Gauge.GetValue() * float64(time.Second))
}

func TestLagCountsFromArrivalUntilIndexed(t *testing.T) {
	simulate(t, func(r *rig) {
		remote := r.tier(1, 1)
		remote.Down.Store(true)
		r.deliver(2, 1)
		if r.pass(time.Minute); r.lag() != time.Minute {
			r.Errorf("before the index has looked: %v", r.lag())
		}
		r.run()
		if r.pass(time.Minute); r.lag() != 2*time.Minute {
			r.Errorf("with a deferred message: %v", r.lag())
		}
		remote.Down.Store(false)
		if r.pass(maxRevisitPause); r.lag() != 0 {
			r.Errorf("when all is indexed: %v", r.lag())
		}
	})
}

// No CPU is idle, and indexing needs 60 % of one.
func TestIndexKeepsUpWithSustainedDelivery(t *testing.T) {
	for _, mailboxes := range []int{1, 10} {
		simulate(t, func(r *rig) {
			r.mail.dated, r.mail.onOpen = true, func() { r.pass(30 * messageCost) }
			r.run()
			for second := range 300 {
				r.deliver(20, mailboxes)
				if r.keepChanging(time.Second); r.lag() > 30*time.Second {
					r.Fatalf("%d mailboxes: %v behind after %d s", mailboxes, r.lag(), second)
				}
			}
		})
	}
}

func TestImportYieldsToClientsAndNewMail(t *testing.T) {
	simulate(t, func(r *rig) {
		r.mail.onOpen = func() { r.pass(3 * messageCost) }
		r.run()
		r.pass(time.Second)
		r.deliver(20*maxMessages, 20)
		r.keepChanging(30 * time.Second)
		r.mail.dated = true
		r.mail.add(99, small)
		r.keepChanging(25 * time.Second)
		m, err := readMeta(r.x.db, boxKey(account, 99))
		if waiting, _ := r.scrape(); err != nil || m.messages != 1 || waiting < 12*maxMessages {
			r.Errorf("%d new messages are indexed, and %d old ones wait; %v", m.messages, waiting, err)
		}
	})
}

// slowDocuments takes ten seconds for a document that begins with "s", and then fails for "sad".
type slowDocuments struct{ plainDocuments }

func (d *slowDocuments) Extract(ctx context.Context, documents []io.Reader) ([]string, error) {
	texts, _ := d.plainDocuments.Extract(ctx, documents)
	if texts[0][0] == 's' && !task.Sleep(ctx, 10*time.Second) || texts[0] == "sad" {
		return nil, context.DeadlineExceeded
	}
	return texts, nil
}

func TestSlowDocumentsDelayOnlyTheirAccount(t *testing.T) {
	simulate(t, func(r *rig) {
		r.x.attachments.extractor = &slowDocuments{}
		r.mail.dated, r.mail.owners = true, map[uint64]store.AccountID{9: account + 1}
		r.mail.add(1, []byte(mt.Part("application/pdf", "sad")))
		for i := range uint64(12) {
			r.mail.add(1+i%3, []byte(mt.Part("application/pdf", fmt.Sprint("slow kho ", i))))
		}
		r.run()
		q := Query{Pattern: mime.NewPattern("kho"), Attachments: true}
		for i := range 20 {
			uid := r.mail.add(9, []byte(mt.Part("application/pdf", fmt.Sprint("kho ", i))))
			r.pass(3 * time.Second)
			if found, err := r.x.Find(r.Context(), account+1, 9, q); err != nil || !slices.Contains(found.Has, uid) {
				r.Fatalf("the other account's message %d: %+v, %v", uid, found, err)
			}
		}
		r.pass(3 * time.Minute)
		found, err := r.x.Find(r.Context(), account, 1, q)
		if waiting, _ := r.gather(); err != nil || len(found.Has) != 4 || len(found.May) != 1 || waiting != 1 {
			r.Errorf("the slow documents: %+v, %v, and %d wait", found, err, waiting)
		}
	})
}

// timedDocuments takes the time that a document names after its first word.
type timedDocuments struct{ plainDocuments }

func (d *timedDocuments) Extract(ctx context.Context, documents []io.Reader) ([]string, error) {
	texts, err := d.plainDocuments.Extract(ctx, documents)
	if cost, err := time.ParseDuration(strings.Fields(texts[0])[1]); err == nil {
		task.Sleep(ctx, cost)
	}
	return texts, err
}

func TestDocumentsInManyFoldersDelayOnlyTheirAccount(t *testing.T) {
	for _, cost := range []time.Duration{extractionWait / 10, extractionWait * 9 / 10} {
		simulate(t, func(r *rig) {
			r.x.attachments.extractor = &timedDocuments{}
			r.mail.dated, r.mail.owners = true, map[uint64]store.AccountID{9: account + 1}
			r.run()
			r.pass(time.Second)
			for i := range uint64(200) {
				r.mail.add(100+i, []byte(mt.Part("application/pdf", fmt.Sprint("kho ", cost, " ", i))))
			}
			r.pass(2 * time.Second)
			uid := r.mail.add(9, []byte(mt.Part("application/pdf", "kho 0s")))
			r.pass(5 * time.Second)
			found, err := r.x.Find(r.Context(), account+1, 9, Query{Pattern: mime.NewPattern("kho"), Attachments: true})
			if err != nil || !slices.Contains(found.Has, uid) {
				r.Errorf("%v for each document: the other account's message: %+v, %v", cost, found, err)
			}
			r.pass(10 * time.Minute)
			if waiting, _ := r.gather(); waiting != 0 {
				r.Errorf("%v for each document: %d messages still wait", cost, waiting)
			}
		})
	}
}

func TestSearchDoesNotDelayTheIndex(t *testing.T) {
	simulate(t, func(r *rig) {
		r.x.attachments.extractor = &timedDocuments{}
		r.mail.dated, r.mail.owners = true, map[uint64]store.AccountID{9: account + 1}
		slow := mt.Part("application/pdf", "kho 20s")
		r.mail.add(1, []byte(slow))
		r.run()
		r.pass(3 * time.Second)
		go r.x.AttachmentTexts(r.Context(), store.BodyID{1}, r.mail.sums[0].Structure, strings.NewReader(slow))
		r.mail.add(9, []byte(mt.Part("application/pdf", "kho 0s")))
		r.pass(3 * time.Second)
		if waiting, _ := r.gather(); waiting != 1 {
			r.Errorf("%d messages wait, want only the slow one", waiting)
		}
	})
}
