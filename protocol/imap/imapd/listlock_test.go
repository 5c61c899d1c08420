package imapd

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
)

// slowHierarchy notices whether two sessions read the subscriptions at once.
type slowHierarchy struct {
	Store
	readers    atomic.Int32
	overlapped atomic.Bool
}

func (s *slowHierarchy) View() View { return slowHierarchyView{s.Store.View(), s} }

type slowHierarchyView struct {
	View
	s *slowHierarchy
}

func (v slowHierarchyView) Subscriptions(account store.AccountID) ([]string, error) {
	if v.s.readers.Add(1) > 1 {
		v.s.overlapped.Store(true)
	}
	defer v.s.readers.Add(-1)
	time.Sleep(20 * time.Millisecond) // stands for the work on a large hierarchy
	return v.View.Subscriptions(account)
}

func TestSessionsOfAnAccountReadItsHierarchyOneAtATime(t *testing.T) {
	slow := &slowHierarchy{}
	server := startServer(t, func(c *Config) { slow.Store, c.Store = c.Store, slow })
	first, second := server.login(), server.login()
	for _, command := range []string{`a LIST "" *`, `b LSUB "" *`, "c NOTIFY SET (PERSONAL (MailboxName))"} {
		first.send(command)
		second.ok(command)
		first.ok("z NOOP")
		if slow.overlapped.Swap(false) {
			t.Errorf("%s ran in two sessions at once", command)
		}
	}
}
