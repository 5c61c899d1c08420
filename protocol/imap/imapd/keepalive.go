package imapd

import (
	"sync"
	"time"

	"github.com/quorumail/quorumail/protocol/imap"
)

// keepAlive sends an untagged OK at intervals until stop returns, so that the client does not time
// out and repeat a command that is still waiting. It calls gone if the client cannot be reached. The
// session must not write meanwhile.
func (s *session) keepAlive(gone func()) (stop func()) {
	var mu sync.Mutex
	var timer *time.Timer // nil once stopped
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(s.cfg.Limits.ChangeNews, func() {
		mu.Lock()
		defer mu.Unlock()
		if timer == nil {
			return
		}
		s.w.Status("", imap.StatusOK, "", "Server is busy, still working")
		if s.w.Flush() != nil {
			gone()
			return
		}
		timer.Reset(s.cfg.Limits.ChangeNews)
	})
	return func() {
		mu.Lock()
		defer mu.Unlock()
		timer.Stop()
		timer = nil
	}
}
