package imap

import (
	"io"
	"slices"
	"strings"
	"testing"
)

// readParts reads the parts of a catenated message.
func readParts(r *Reader) (parts []string, err error) {
	for {
		part, err := r.NextPart()
		switch {
		case err == io.EOF:
			return parts, nil
		case err != nil:
			return parts, err
		case part.Text == nil:
			parts = append(parts, "url "+part.URL)
			continue
		}
		text, err := io.ReadAll(part.Text)
		if err != nil {
			return parts, err
		}
		parts = append(parts, map[bool]string{false: "text ", true: "binary "}[part.Binary]+string(text))
	}
}

// readCatenated reads a whole APPEND, with "|" after each message.
func readCatenated(r *Reader) (got []string, err error) {
	if _, err := r.ReadCommand(); err != nil {
		return nil, err
	}
	for {
		msg, err := r.NextAppend()
		if err == io.EOF {
			return got, nil
		}
		if err != nil {
			return got, err
		}
		var parts []string
		if msg.Catenate {
			parts, err = readParts(r)
		} else {
			var text []byte
			text, err = io.ReadAll(msg.Body)
			parts = []string{string(text)}
		}
		if got = append(append(got, parts...), "|"); err != nil {
			return got, err
		}
	}
}

func TestCatenateSyntax(t *testing.T) {
	for in, want := range map[string][]string{
		`APPEND x CATENATE (URL "/a/;UID=1")`:                                  {"url /a/;UID=1", "|"},
		`APPEND URL (\Seen) catenate (url /a%20b/;UID=1 URL /c) `:              {"url /a%20b/;UID=1", "url /c", "|"},
		"APPEND {1}\r\nx CATENATE (URL {2}\r\n/a TEXT {0}\r\n TEXT {1+}\r\nb)": {"url /a", "text ", "text b", "|"},
		"APPEND x CATENATE (TEXT ~{1+}\r\n\x00 UTF8 (~{1}\r\nu))":              {"binary \x00", "text u", "|"},
		"APPEND x {1+}\r\na CATENATE (URL /b) CATENATE (URL /c) () {1}\r\nd":   {"a", "|", "url /b", "|", "url /c", "|", "d", "|"},
		"UID REPLACE 4 x CATENATE (URL /a TEXT {1}\r\nb)":                      {"url /a", "text b", "|"},

		// These fail, and none of their literals may run as a command.
		"APPEND x CATENATE ()":                                                 nil,
		"APPEND x CATENATE (URL /a":                                            nil,
		"APPEND x CATENATE (URL /a))":                                          nil,
		`APPEND x CATENATE (TEXT "quoted")`:                                    nil,
		"APPEND x CATENATE (FILE {10+}\r\nz LOGOUT\r\n)":                       nil,
		"APPEND x CATENATE (TEXT {1+}\r\na":                                    nil,
		"APPEND x CATENATE (TEXT {1+}\r\naTEXT {10+}\r\nz LOGOUT\r\n)":         nil,
		"APPEND x CATENATE (UTF8 (~{1+}\r\na TEXT {10+}\r\nz LOGOUT\r\n)":      nil,
		"APPEND x CATENATE (TEXT {1+}\r\na TEXT {99999}":                       nil,
		"APPEND x CATENATE (URL {9000+}\r\n" + strings.Repeat("u", 9000) + ")": nil,
	} {
		r, _ := wire("a "+in+"\r\nz NOOP\r\n", Limits{AppendBytes: 10000})
		got, err := readCatenated(r)
		if (err != nil) != (want == nil) || err == nil && !slices.Equal(got, want) {
			t.Errorf("%.80q: got %q, %v, want %q", in, got, err, want)
		}
		if cmd, err := r.ReadCommand(); err != nil || cmd.Name != "NOOP" {
			t.Errorf("%.80q: next command: %+v, %v", in, cmd, err)
		}
	}
}

func TestCatenateWithUnreadPartIsNotComplete(t *testing.T) {
	r, _ := wire("a APPEND x CATENATE (TEXT {10+}\r\nz LOGOUT\r\n URL /a)\r\nz NOOP\r\n", Limits{})
	if _, err := r.ReadCommand(); err != nil {
		t.Fatal(err)
	}
	if _, err := r.NextAppend(); err != nil {
		t.Fatal(err)
	}
	if _, err := r.NextPart(); err != nil {
		t.Fatal(err)
	}
	if _, err := r.NextPart(); err == nil || err == io.EOF {
		t.Errorf("after an unread part: %v", err)
	}
	if cmd, err := r.ReadCommand(); err != nil || cmd.Name != "NOOP" {
		t.Errorf("next command: %+v, %v", cmd, err)
	}
}

func TestLoginWithUnquotedDomainName(t *testing.T) {
	r, _ := wire(`a LOGIN OFFICE\an "secret"`+"\r\n", Limits{})
	if cmd, err := r.ReadCommand(); err != nil || *cmd.Args.(*LoginArgs) != (LoginArgs{`OFFICE\an`, "secret"}) {
		t.Errorf("got %+v, %v", cmd, err)
	}
}
