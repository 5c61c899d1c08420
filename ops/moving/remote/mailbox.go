package remote

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/quorumail/quorumail/ops/moving/internal/imapclient"
	"github.com/quorumail/quorumail/protocol/imap"
)

// mailbox is a folder as the server knows it.
type mailbox struct {
	name string // in UTF-8
	all  bool   // a view of messages: those that other folders have are left out
}

// reader reads one folder. Only one goroutine uses it at a time.
type reader struct {
	pool     *pool
	name     string // as the server spells it
	validity uint32
	opened   bool
	givenUp  int // the number of messages in a row that could not be read
}

func (s *Source) reader(name string) *reader {
	wire, listed := s.wireNames[name]
	if !listed {
		wire = imap.EncodeMailbox(name)
	}
	return &reader{pool: s.pool, name: wire}
}

// examineError is a failure to open the folder, which no message is to blame for.
type examineError struct{ error }

func (e examineError) Unwrap() error { return e.error }

var errRecreated = errors.New("the folder was recreated on the server during the import (UIDVALIDITY changed); run the same command again")

// examine opens the folder on conn, unless it is open.
func (r *reader) examine(conn *connection) error {
	if r.opened && conn.selected == r.name {
		return nil
	}
	conn.selected = ""
	validity, err := conn.Examine(r.name)
	if err != nil {
		return examineError{err}
	}
	if r.opened && validity != r.validity {
		return examineError{errRecreated}
	}
	conn.selected, r.validity, r.opened = r.name, validity, true
	return nil
}

// do is pool.do with the folder open.
func (r *reader) do(ctx context.Context, request func(*connection) error) error {
	return r.pool.do(ctx, r.name, func(conn *connection) error {
		if err := r.examine(conn); err != nil {
			return err
		}
		return request(conn)
	})
}

// uids lists the messages. unlisted is the number of further messages that the server announces.
func (r *reader) uids(ctx context.Context) (uids []uint32, unlisted int, err error) {
	list := func(command func(*connection) ([]uint32, error)) error {
		return r.do(ctx, func(conn *connection) error {
			before, known := conn.Exists()
			if known && before == 0 {
				return nil
			}
			found, err := command(conn)
			if err != nil {
				return err
			}
			uids = slices.Compact(slices.Sorted(slices.Values(append(uids, found...))))
			after, _ := conn.Exists()
			if unlisted = max(0, min(before, after)-len(uids)); unlisted > 0 && classify(conn.LastStatus(), r.name) == throttled {
				return conn.LastStatus()
			}
			return nil
		})
	}
	err = list(func(conn *connection) ([]uint32, error) { return conn.Search("ALL") })
	if _, closed := errors.AsType[examineError](err); closed || isFatal(err) || err == nil && unlisted == 0 {
		return uids, unlisted, err
	}
	// Some servers refuse SEARCH in a large folder, or truncate its result.
	if again := list((*connection).ListUIDs); err != nil || isFatal(again) {
		return uids, unlisted, again
	}
	return uids, unlisted, nil
}

// deleted reports whether the server confirms that a message no longer exists.
func (r *reader) deleted(ctx context.Context, uid uint32) (gone bool) {
	err := r.do(ctx, func(conn *connection) error {
		found, err := conn.Search(fmt.Sprint("UID ", uid))
		if err != nil || slices.Contains(found, uid) {
			return err
		}
		// A server may also hide a message that it cannot read, but then it still counts it.
		all, err := conn.Search("ALL")
		count, known := conn.Exists()
		gone = known && len(all) >= count && !slices.Contains(all, uid)
		return err
	})
	return gone && err == nil
}

// fetch describes what to read of each message.
type fetch struct {
	items string
	// take reports whether the message is complete. Its error ends the import.
	take func(imapclient.Message) (complete bool, err error)
	// fail is called for a message that cannot be read, and may be nil. Its error ends the import.
	fail func(uid uint32, cause error) error
}

// patientMessages is how many unreadable messages in a row are retried with pauses. Without this
// bound, a damaged folder would take days.
const patientMessages = 3

// each fetches messages until each one is complete or has failed. After a failure it asks for one
// message at a time, to find the message that is to blame, and then for more and more again.
func (r *reader) each(ctx context.Context, uids []uint32, f fetch) error {
	left, window, postponed := slices.Clone(uids), len(uids), map[uint32]bool{}
	for tries := (retries{}); len(left) > 0; {
		ask := slices.Clone(left[:min(window, len(left))])
		done, err := r.fetchOnce(ctx, ask, f)
		if len(done) > 0 {
			left = slices.DeleteFunc(left, func(uid uint32) bool { return done[uid] })
			tries, r.givenUp, window = retries{}, 0, min(2*window, len(uids))
		}
		if err == nil {
			continue
		}
		class := classify(err, r.name)
		if len(done) == 0 && class != throttled {
			window = 1
		}
		final := err
		if class != busy || r.givenUp < patientMessages && !postponed[ask[0]] {
			final = r.pool.pacer.retry(ctx, &tries, err, r.name)
		}
		if _, closed := errors.AsType[examineError](final); closed || isFatal(final) {
			return final
		}
		if final == nil || len(ask) > 1 || len(done) > 0 {
			continue
		}
		uid := left[0]
		left, tries = left[1:], retries{}
		r.givenUp++
		if class == busy && !postponed[uid] { // the whole server may have been down
			left, postponed[uid] = append(left, uid), true
		} else if f.fail != nil {
			if err := f.fail(uid, final); err != nil {
				return fatalError{err}
			}
		}
	}
	return nil
}

// fetchOnce sends one FETCH. It returns an error unless all messages are complete.
func (r *reader) fetchOnce(ctx context.Context, uids []uint32, f fetch) (done map[uint32]bool, err error) {
	conn, err := r.pool.get(ctx, r.name)
	if err != nil {
		return nil, err
	}
	done = map[uint32]bool{}
	return done, r.pool.use(ctx, conn, func(conn *connection) error {
		if err := r.examine(conn); err != nil {
			return err
		}
		err := conn.Fetch(uids, f.items, func(m imapclient.Message) error {
			if done[m.UID] {
				return nil
			}
			complete, err := f.take(m)
			if err != nil {
				return fatalError{err}
			}
			if complete {
				done[m.UID] = true
			}
			return nil
		})
		if err == nil && len(done) < len(uids) {
			return conn.LastStatus()
		}
		return err
	})
}
