package logging

import (
	"bytes"
	"errors"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
)

func TestJSONLines(t *testing.T) {
	failure := func(remote string) func(*slog.Logger) {
		return func(l *slog.Logger) { AuthFailure(l, netip.MustParseAddr(remote), "imap", errors.New("a\nb")) }
	}
	for _, c := range []struct {
		name string
		log  func(*slog.Logger)
		want string // after the level
	}{
		{"queue ID", func(l *slog.Logger) { l.Info("m", "msg", "Q1") }, `"msg":"m","pkg":"a","queue_id":"Q1"`},
		{"queue ID twice", func(l *slog.Logger) { l.With("msg", "Q1").Info("m", "msg", "Q2") }, `"msg":"m","pkg":"a","queue_id":"Q2"`},
		{"slog's keys", func(l *slog.Logger) { l.Info("m", "level", 1, "time", 2) }, `"msg":"m","pkg":"a","level_value":1,"time_value":2`},
		{"last value wins", func(l *slog.Logger) { l.With("pkg", "b").Info("m", "pkg", "c") }, `"msg":"m","pkg":"c"`},
		{"parent is unchanged", func(l *slog.Logger) { l.With("pkg", "b").Debug("hidden"); l.Info("m") }, `"msg":"m","pkg":"a"`},
		{"group", func(l *slog.Logger) { l.WithGroup("g").Info("m", "pkg", "b") }, `"msg":"m","pkg":"a","g":{"pkg":"b"}`},
		{"mapped address", failure("::ffff:192.0.2.1"),
			`"msg":"authentication failed","pkg":"a","remote":"192.0.2.1","protocol":"imap","err":"a\nb"`},
		{"address with a zone", failure("fe80::1%eth0"),
			`"msg":"authentication failed","pkg":"a","remote":"fe80::1","protocol":"imap","err":"a\nb"`},
	} {
		var out bytes.Buffer
		c.log(slog.New(NewJSONHandler(&out, slog.LevelInfo)).With("pkg", "a"))
		if _, got, _ := strings.Cut(out.String(), `"level":`); got != `"INFO",`+c.want+"}\n" {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
}
