package calstore_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/calstore"
	"github.com/quorumail/quorumail/store/state/statetest"
)

func commit(t *testing.T, r *statetest.Alone, f func(*calstore.Tx) error) uint64 {
	t.Helper()
	v := r.View()
	defer v.Close()
	tx, err := calstore.Begin(v)
	if err := errors.Join(err, f(tx)); err != nil {
		t.Fatal(err)
	}
	revision, err := tx.Commit(t.Context(), r)
	if err != nil {
		t.Fatal(err)
	}
	return revision
}

// churn creates and deletes an object, which leaves a tombstone.
func churn(tx *calstore.Tx, ref calstore.Ref, name string) error {
	e := calstore.Entry{Name: name, ID: "id", UID: name}
	return errors.Join(tx.Put(ref, e, nil), tx.Delete(ref, &e))
}

func TestDeletionsAreReportedOrTheTokenIsRefused(t *testing.T) {
	for name, distinct := range map[string]int{"many objects": 6000, "one object again and again": 1} {
		t.Run(name, func(t *testing.T) {
			r := statetest.New(t)
			ref := calstore.Ref{Owner: store.AccountID(r.AddAccount("an@example.org")), ID: calstore.DefaultID}
			first := commit(t, r, func(tx *calstore.Tx) error { return churn(tx, ref, "first") })
			var last uint64
			for batch := range 12 {
				last = commit(t, r, func(tx *calstore.Tx) (err error) {
					for i := range 500 {
						err = errors.Join(err, churn(tx, ref, fmt.Sprint((batch*500+i)%distinct)))
					}
					return err
				})
			}
			commit(t, r, func(tx *calstore.Tx) error {
				list, err := tx.Changes(ref, first-1, first-1)
				if forgotten := errors.Is(err, calstore.ErrChangesUnknown); forgotten != (distinct > 1) || !forgotten && len(list) != 2 {
					t.Errorf("since the start: %d changes, %v", len(list), err)
				}
				if list, err = tx.Changes(ref, last-1, last-1); len(list) != min(distinct, 500) {
					t.Errorf("the last batch has %d changes", len(list))
				}
				return err
			})
		})
	}
}

func TestAtomicallyTakesBackOnlyItsOwnWrites(t *testing.T) {
	r := statetest.New(t)
	ref := calstore.Ref{Owner: store.AccountID(r.AddAccount("an@example.org")), ID: calstore.DefaultID}
	commit(t, r, func(tx *calstore.Tx) error {
		put := func(name, text string) error {
			return tx.Put(ref, calstore.Entry{Name: name, ID: name, UID: name}, []byte(text))
		}
		err, failure := put("a", "kept"), errors.New("failed")
		growth := tx.Growth(ref.Owner)
		got := tx.Atomically(func() error {
			return errors.Join(put("a", "replaced"), tx.Atomically(func() error { return put("b", "added") }), failure)
		})
		data, dataErr := tx.Data(calstore.Location{Calendar: ref, Name: "a"})
		count, countErr := tx.Count(ref)
		if !errors.Is(got, failure) || string(data) != "kept" || count != 1 || tx.Growth(ref.Owner) != growth {
			t.Errorf("got %v, the text %q, %d objects and a growth of %d, not %d", got, data, count, tx.Growth(ref.Owner), growth)
		}
		return errors.Join(err, dataErr, countErr)
	})
}
