// Package composetest checks composed messages with an independent parser, Python's email package.
package composetest

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"
)

//go:embed check.py
var script string

// Part is a message or one of its parts, as Python reads it.
type Part struct {
	Header   map[string]string // decoded values, by names in lower case
	Type     string
	Filename string
	Content  []byte // without its transfer encoding
	Parts    []Part
	Defects  []string // of a whole message
}

// Check fails the test for each defect of the messages: in their syntax, line ends, line lengths,
// transfer encodings or 8-bit bytes. The content of an attached message is not ours, so only its
// lines and its label count. Each call starts Python once.
func Check[M string | []byte](t testing.TB, messages ...M) []Part {
	t.Helper()
	parsed := Parse(t, messages...)
	for i, m := range parsed {
		if len(m.Defects) > 0 {
			t.Errorf("message %d is invalid: %.300q\n%.2000s", i, m.Defects, messages[i])
		}
	}
	return parsed
}

// Parse is Check without failing for defects.
func Parse[M string | []byte](t testing.TB, messages ...M) (parsed []Part) {
	t.Helper()
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip("needs python3") // CI has it
	}
	var in, stderr bytes.Buffer
	for _, m := range messages {
		fmt.Fprintf(&in, "%x\n", m)
	}
	cmd := exec.Command("python3", "-I", "-c", script)
	cmd.Stdin, cmd.Stderr = &in, &stderr
	out, err := cmd.Output()
	if err == nil {
		err = json.Unmarshal(out, &parsed)
	}
	if err != nil || len(parsed) == 0 {
		t.Fatalf("parse %d messages: %v\n%s", len(messages), err, &stderr)
	}
	return parsed
}

// Texts returns awkward subjects, names and bodies. A header that lets one through unescaped has a defect.
func Texts() []string {
	return []string{
		"plain",
		"Ân",
		`Nguyễn, "Ánh" (Kế toán) <a@b>; 100%`,
		`Doe, "J\ <j@b>: it's`,
		strings.Repeat("Báo cáo tài chính quý IV đã kiểm toán ", 12) + "😀.xlsx",
		strings.Repeat("x", 2000),
		strings.Repeat("ế", 700),
		strings.Repeat("many words ", 200) + "end",
		"a\r\nFrom: <x@y.test>\r\n\r\nb\rc\nd\x00e\xff",
		"=?utf-8?q?a=0D=0Ab?= =?x?b?!?=",
		"--=_letter\n--report--\n--notice\n.\n",
		" two  spaces ",
	}
}

// Addresses returns hundreds of valid addresses. The first three are awkward.
func Addresses() []string {
	list := []string{"an@bücher.example", "bình@bücher.example", `"a, \"b"@far.test`}
	for i := range 200 {
		list = append(list, fmt.Sprintf("user%d@far.test", i))
	}
	return list
}

// Originals returns messages that are awkward to attach.
func Originals() []string {
	return []string{
		"Subject: 7-bit\r\n\r\n--\r\n",
		"Subject: 8-bit\r\n\r\nchào\r\n",
		"Subject: chào\r\n\r\nno line end",
		"Subject: long line\r\n\r\n" + strings.Repeat("x", 5000) + "\r\n",
		"References: " + References() + "\r\n\r\nx\r\n",
		"Subject: binary\n\na\x00b\rc\n",
	}
}

// References returns a value as Outlook on the web writes it: without spaces, and too long for a line.
func References() string {
	var ids []string
	for i := range 30 {
		ids = append(ids, fmt.Sprintf("<%060d@far.test>", i))
	}
	return strings.Join(ids, ",")
}
