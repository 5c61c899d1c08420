package state

import "github.com/quorumail/quorumail/store/storepb"

// QueueMessages calls f for every queued message, the oldest first. f may keep what it gets.
func (v *View) QueueMessages(f func(*storepb.QueueMessage)) error {
	return eachNumbered(v, key(tabQueued), 0, func(_ uint64, m *storepb.QueueMessage) (bool, error) {
		f(m)
		return true, nil
	})
}
