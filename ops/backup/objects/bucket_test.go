package objects

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"syscall"
	"testing"

	"github.com/johannesboyne/gofakes3"
	"github.com/johannesboyne/gofakes3/backend/s3mem"
)

func TestBucketTakesLargeObjectsAndLongLists(t *testing.T) {
	if os.Getenv("QUORUMAIL_LONG") == "" {
		t.Skip("fills an S3 store: set QUORUMAIL_LONG=1")
	}
	ok := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	backend := s3mem.New()
	ok(backend.CreateBucket("backups"))
	server := httptest.NewServer(gofakes3.New(backend).Server())
	defer server.Close()
	s, err := Open(server.URL+"/backups", "key", "secret")
	ok(err)
	const overOnePage = 1001
	large := bytes.Repeat([]byte("abc"), partBytes/3+100)
	for i := range overOnePage {
		ok(s.Put(t.Context(), fmt.Sprint("packs/", i), io.NewSectionReader(bytes.NewReader(large), 0, 1)))
	}
	ok(s.Put(t.Context(), "states/large", io.NewSectionReader(bytes.NewReader(large), 0, int64(len(large)))))
	if list, err := s.List(t.Context(), "packs/"); err != nil || len(list) != overOnePage {
		t.Errorf("%d objects are listed: %v", len(list), err)
	}
	content, err := s.Get(t.Context(), "states/large")
	ok(err)
	defer content.Close()
	if got, err := io.ReadAll(content); err != nil || !bytes.Equal(got, large) {
		t.Errorf("an object of several parts came back changed: %v", err)
	}
}

func TestControlCanRefuseTheServer(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("the server was reached") }))
	defer server.Close()
	refusal := errors.New("not this address")
	s, err := OpenWithControl(server.URL+"/backups", "key", "secret", func(string, string, syscall.RawConn) error { return refusal })
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.List(t.Context(), ""); !errors.Is(err, refusal) {
		t.Errorf("got %v", err)
	}
}
