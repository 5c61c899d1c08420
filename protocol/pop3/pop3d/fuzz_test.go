package pop3d

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// spoken is a connection whose client has said all that it will say.
type spoken struct {
	net.Conn // nothing of it is called but what is below
	in       *bytes.Reader
	out      bytes.Buffer
}

func (s *spoken) Read(b []byte) (int, error)       { return s.in.Read(b) }
func (s *spoken) Write(b []byte) (int, error)      { return s.out.Write(b) }
func (s *spoken) Close() error                     { return nil }
func (s *spoken) RemoteAddr() net.Addr             { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 1} }
func (s *spoken) SetDeadline(time.Time) error      { return nil }
func (s *spoken) SetReadDeadline(time.Time) error  { return nil }
func (s *spoken) SetWriteDeadline(time.Time) error { return nil }

// fixedStore has one maildrop of three messages, and takes every change.
type fixedStore struct{}

func (fixedStore) View() View   { return fixedStore{} }
func (fixedStore) Close()       {}
func (fixedStore) Ready() error { return nil }
func (fixedStore) Propose(context.Context, func(*storepb.Command)) (*storepb.Result, error) {
	return &storepb.Result{}, nil
}
func (fixedStore) MailboxByName(store.AccountID, string) (*storepb.Mailbox, error) {
	return &storepb.Mailbox{Id: 1, Messages: 3}, nil
}
func (fixedStore) Entries(_ store.AccountID, _ store.MailboxID, _ store.UID, f func(store.UID, *storepb.Entry) bool) error {
	for i := range store.UID(3) {
		if !f(i+1, &storepb.Entry{Email: uint64(i) + 1, RawBytes: int64(len(fuzzMessage))}) {
			break
		}
	}
	return nil
}
func (fixedStore) Emails(ids []store.EmailID, f func(int, *storepb.Email) bool) error {
	for i := range ids {
		if !f(i, &storepb.Email{QueueId: "Q", BodyId: make([]byte, store.BodyIDBytes)}) {
			break
		}
	}
	return nil
}
func (fixedStore) MaildropLock(store.AccountID) (*storepb.MaildropLock, error) { return nil, nil }
func (fixedStore) MaildropLocks(func(store.AccountID, *storepb.MaildropLock) bool) error {
	return nil
}
func (fixedStore) OpenBody(context.Context, store.BodyID) (BodyReader, error) {
	return fixedBody{bytes.NewReader([]byte(fuzzMessage))}, nil
}

type fixedBody struct{ *bytes.Reader }

func (fixedBody) Close() error { return nil }

const fuzzMessage = "Subject: x\r\n\r\n.\r\n-ERR\r\n"

// FuzzSession sends anything to a session: no panic, and an answer to each line, in order.
func FuzzSession(f *testing.F) {
	for _, s := range []string{"STAT\r\nLIST\r\nUIDL 1\r\nRETR 1\r\nTOP 2 1\r\nDELE 3\r\nRSET\r\nNOOP\r\nQUIT\r\n", "CAPA\r\nLANG vi\r\nLANG\r\nDELE 1\r\nDELE 1\r\n", "AUTH PLAIN\r\n*\r\n",
		"RETR -1\r\nRETR 99999999999999999999\r\nTOP 1 -1\r\nTOP 1 0\r\n", "\r\n\x00\r\nstat\nlist 2\n", "STLS\r\n"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, in string) {
		var log bytes.Buffer
		srv, err := New(Config{Hostname: "x", AllowPlainAuth: true, Store: fixedStore{}, Auth: testAuth{account: 1}, Limits: Limits{Errors: 1000},
			Logger: slog.New(slog.NewTextHandler(&log, &slog.HandlerOptions{Level: slog.LevelError}))})
		if err != nil {
			t.Fatal(err)
		}
		said := &spoken{in: bytes.NewReader([]byte("USER " + testUser + "\r\nPASS " + testPassword + "\r\n" + in))}
		srv.ServeConn(t.Context(), said)
		if log.Len() > 0 {
			t.Fatalf("%q: %s", in, log.String())
		}
		out := said.out.String()
		if !strings.HasPrefix(out, "+OK x Quorumail POP3 ready\r\n+OK Send PASS\r\n+OK 3 messages, 69 octets\r\n") || !strings.HasSuffix(out, "\r\n") {
			t.Fatalf("%q is answered %q", in, out)
		}
		if strings.Contains(strings.ReplaceAll(out, "\r\n", ""), "\n") {
			t.Fatalf("%q is answered with a line that does not end in CRLF: %q", in, out)
		}
	})
}
