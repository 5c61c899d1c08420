package state

import (
	"encoding/binary"
	"fmt"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// EachEmailAfter calls f for the emails with a higher id than last, in the order of their ids, which
// is the order of the log. An error of f ends the walk and is returned.
func (v *View) EachEmailAfter(last store.EmailID, f func(store.EmailID, *storepb.Email) error) error {
	table := key(tabEmail)
	it, err := v.Iter(key(tabEmail, uint64(last)+1), after(table))
	if err != nil {
		return err
	}
	defer it.Close()
	var d emailDecoder
	for ok := it.First(); ok; ok = it.Next() {
		id := store.EmailID(binary.BigEndian.Uint64(it.Key()[len(table):]))
		e, err := d.decode(it.Value())
		if err != nil {
			return fmt.Errorf("decode the email %s: %w", id, err)
		}
		if err := f(id, e); err != nil {
			return err
		}
	}
	return it.Err()
}
