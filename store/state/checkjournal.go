package state

import "github.com/quorumail/quorumail/store/storepb"

// Invariant: a journal has each event behind the forgotten ones, up to its last.
func (c *checker) journals() error {
	j := &storepb.Journal{}
	return c.walk(tabJournal, j, func(account []byte) error {
		at := j.Forgotten
		err := each(c.v, key(tabEvents, account), func(rest, raw []byte) (bool, error) {
			events, err := appendEvents(nil, raw)
			at += uint64(len(events))
			good := err == nil && len(rest) == 8 && lastNumber(rest) == at
			if !good {
				c.broken("the journal of account %x has a gap before %x (%v)", account, rest, err)
			}
			return good, nil
		})
		if at != j.Last || max(j.Emails, j.Threads, j.Delivery) > j.Last {
			c.broken("the events of account %x end at %d, and its journal says: %v", account, at, j)
		}
		return err
	})
}

// Invariant: a link counts the emails that name it, and leads to their thread. Sums are compared, which take no memory.
func (c *checker) threads() error {
	var named, counted uint64
	r, link := &storepb.EmailRefs{}, &storepb.ThreadLink{}
	if err := c.walk(tabRefs, r, func([]byte) error {
		named += r.Link * (2*r.Thread + 1)
		return nil
	}); err != nil {
		return err
	}
	err := c.walk(tabThreadLink, link, func(rest []byte) error {
		if len(rest) != 8 || link.Emails == 0 {
			c.broken("the thread link %x belongs to no email", rest)
		} else {
			counted += uint64(link.Emails) * lastNumber(rest) * (2*link.Thread + 1)
		}
		return nil
	})
	if named != counted {
		c.broken("the thread links do not match the emails")
	}
	return err
}
