package ldapsource

import (
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/directory/slapdtest"
	"github.com/quorumail/quorumail/protocol/ldap"
	"github.com/quorumail/quorumail/store"
)

// mockDC is a domain controller with the one user "an". It accepts the previous password, too.
type mockDC struct {
	mu                 sync.Mutex
	password, previous string
	pwdLastSet         int64
	lockedOut          bool
	listener           net.Listener
}

func newDCSite(t *testing.T, settings ...string) (*site, *mockDC) {
	s, dc := newSite(t), &mockDC{password: "first", pwdLastSet: 133e15}
	var err error
	dc.listener, err = net.Listen("tcp", "127.0.0.1:0")
	s.must(err)
	t.Cleanup(func() { _ = dc.listener.Close() })
	go func() {
		for c, err := dc.listener.Accept(); err == nil; c, err = dc.listener.Accept() {
			go dc.serve(c)
		}
	}()
	r := admin.DirectoryRequest{Name: "office", Settings: map[string]string{"preset": "ad", "domain": slapdtest.Domain, "tls": "none",
		"url": "ldap://" + dc.listener.Addr().String(), "base-dn": slapdtest.BaseDN, "group-filter": "none", "timeout": "1m"}}
	for i := 0; i < len(settings); i += 2 {
		r.Settings[settings[i]] = settings[i+1]
	}
	s.report(s.Add(s.ctx, r))
	s.must(s.logIn("an", "first"))
	return s, dc
}

func (dc *mockDC) serve(c net.Conn) {
	defer c.Close()
	w := ldap.NewWriter(c)
	for {
		m, err := ldap.Read(c, 1<<20)
		if err != nil || dc.answer(w, m) != nil || w.Flush() != nil {
			return
		}
	}
}

func (dc *mockDC) answer(w *ldap.Writer, m ldap.Message) error {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	var result ldap.Result
	switch r := m.Request.(type) {
	case ldap.Bind:
		if dc.lockedOut {
			result = *ldap.Refuse(ldap.InvalidCredentials, "AcceptSecurityContext error, data 775, v3839")
		} else if r.Password != dc.password && r.Password != dc.previous {
			result = *ldap.Refuse(ldap.InvalidCredentials, "AcceptSecurityContext error, data 52e, v3839")
		}
	case ldap.Search:
		var attributes []ldap.Attribute
		for name, value := range map[string]string{"objectGUID": "1", "mail": "an" + at, "pwdLastSet": fmt.Sprint(dc.pwdLastSet)} {
			attributes = append(attributes, ldap.Attribute{Name: name, Values: []string{value}})
		}
		if err := w.Entry(m.ID, slapdtest.DN("an"), attributes); err != nil {
			return err
		}
	}
	return w.Result(m.ID, m.Operation, result)
}

func (dc *mockDC) change(f func()) {
	dc.mu.Lock()
	defer dc.mu.Unlock()
	f()
}

func (dc *mockDC) reset(password string) {
	dc.change(func() {
		dc.previous, dc.password, dc.lockedOut = dc.password, password, false
		dc.pwdLastSet++
	})
}

func TestPreviousPasswordIsRefusedAfterAReset(t *testing.T) {
	for name, reset := range map[string]func(*site, *mockDC){
		"tried first":  func(_ *site, dc *mockDC) { dc.reset("second") },
		"after a sync": func(s *site, dc *mockDC) { dc.reset("second"); s.syncNow() },
		"after the new one": func(s *site, dc *mockDC) {
			dc.reset("second")
			s.must(s.logIn("an", "second"))
		},
		"after a lockout": func(s *site, dc *mockDC) {
			dc.change(func() { dc.lockedOut = true })
			s.restart()
			s.refused(s.logIn("an", "first"), store.ErrDenied, "locked out")
			dc.reset("second")
		},
		"after the cached password expired": func(s *site, dc *mockDC) {
			s.now = s.now.Add(30 * 24 * time.Hour)
			dc.reset("second")
		},
		"cached by an older version": func(s *site, dc *mockDC) {
			s.must(s.commit(s.ctx, histories.Delete(s.account("an").ID, "")))
			dc.reset("second")
			s.syncNow()
		},
		"the new one worked before pwdLastSet was replicated": func(s *site, dc *mockDC) {
			dc.change(func() { dc.previous, dc.password = "first", "second" })
			s.must(s.logIn("an", "second"))
			dc.change(func() { dc.pwdLastSet++ })
		},
		"both were used before pwdLastSet was replicated": func(s *site, dc *mockDC) {
			dc.change(func() { dc.previous, dc.password = "first", "second" })
			s.must(s.logIn("an", "second"))
			s.restart()
			s.must(s.logIn("an", "first")) // a phone that still has the old one
			dc.change(func() { dc.pwdLastSet++ })
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, dc := newDCSite(t)
			reset(s, dc)
			for range 2 {
				s.restart() // another node
				s.refused(s.logIn("an", "first"), store.ErrDenied, "previous password")
				s.must(s.logIn("an", "second"))
				s.syncNow()
				s.now = s.now.Add(2 * time.Hour)
			}
			s.refused(s.logIn("an", "first"), store.ErrDenied, "previous password")
			s.must(dc.listener.Close())
			s.restart()
			s.must(s.logIn("an", "second"))
			s.refused(s.logIn("an", "first"), store.ErrUnavailable, "does not match the cached")
		})
	}
}

func TestResetToTheSamePasswordDelaysLoginsForAboutAnHour(t *testing.T) {
	s, dc := newDCSite(t)
	dc.reset("first")
	s.syncNow()
	s.now = s.now.Add(time.Hour)
	s.refused(s.logIn("an", "first"), store.ErrDenied, "previous password")
	s.now = s.now.Add(5 * time.Minute)
	for range 2 {
		s.must(s.logIn("an", "first"))
		s.restart()
	}
}

func TestChangeBackToAnEarlierPassword(t *testing.T) {
	s, dc := newDCSite(t)
	for _, password := range []string{"second", "first", "second"} {
		dc.reset(password)
		s.restart()
		s.refused(s.logIn("an", dc.previous), store.ErrDenied, "previous password")
		s.must(s.logIn("an", password))
	}
}

func TestRememberZeroStoresNoHistory(t *testing.T) {
	s, _ := newDCSite(t, "remember", "0")
	if m, err := histories.Local(s.cfg.Store, s.account("an").ID, ""); m.Exists() || err != nil {
		t.Errorf("got %v, %v", m, err)
	}
}
