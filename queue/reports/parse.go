package reports

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/protocol/tlsrpt"
)

// received is what is kept of a report about one domain.
type received struct {
	Kind     Kind      `json:"kind"`
	Domain   string    `json:"domain"`
	Reporter string    `json:"reporter"` // the domain of its message's From field: in the file he may call himself anything
	Begin    time.Time `json:"begin"`
	Total    Counts    `json:"total"`
	Sources  []Source  `json:"sources"`
	id       string
}

// Limits of one file. A few bytes, "{}," or "<record/>", take a hundred times as much memory once they are decoded, so they are counted before.
const (
	maxMarks   = 500_000 // tags, attributes and commas: some 12,000 rows
	maxRecords = 20_000
	maxDomains = 10
)

// parseMessage finds the reports in the parts of a message. The error is about those that cannot be read.
func (u *unpacker) parseMessage(raw []byte, parts []*mime.Part) (all []received, err error) {
	for _, p := range parts {
		err = errors.Join(err, u.unpack(mime.DecodeTransfer(p.Encoding, io.NewSectionReader(bytes.NewReader(raw), p.BodyStart, p.Size()))))
	}
	for _, file := range u.files {
		found, failed := parseFile(file)
		all, err = append(all, found...), errors.Join(err, failed)
	}
	return all, err
}

func parseFile(file []byte) ([]received, error) {
	// What is kept is ASCII, whatever character set the rest is in.
	file = bytes.TrimLeft(bytes.ToValidUTF8(file, []byte("?")), "\ufeff \t\r\n")
	count := func(s string) int { return bytes.Count(file, []byte(s)) }
	switch {
	case count("<")+count("=")+count(",") > maxMarks || count("record")/2 > maxRecords:
	case !bytes.HasPrefix(file, []byte("{")):
		return parseDMARC(file)
	case count(",") <= 5*maxRecords:
		return parseTLS(file)
	}
	return nil, errors.New("the report has too many elements")
}

func parseDMARC(file []byte) ([]received, error) {
	var report dmarc.Report
	d := xml.NewDecoder(bytes.NewReader(file))
	d.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil }
	if err := d.Decode(&report); err != nil {
		return nil, fmt.Errorf("read a DMARC report: %w", err)
	}
	r := received{Kind: DMARC, Domain: report.Published.Domain, Begin: time.Unix(report.Begin, 0).UTC(), id: report.ID}
	for _, row := range report.Rows {
		s := Source{Name: "unknown", Counts: countsOf(row)}
		if a, err := netip.ParseAddr(strings.TrimSpace(row.Source)); err == nil {
			s.Name = a.Unmap().WithZone("").String()
		}
		r.Total.add(s.Counts)
		r.Sources = append(r.Sources, s)
	}
	return []received{r}, nil
}

func countsOf(row dmarc.Row) Counts {
	n := uint64(row.Count)
	is := func(text, word string) bool { return strings.EqualFold(strings.TrimSpace(text), word) }
	switch {
	case is(row.AlignedDKIM, "pass") || is(row.AlignedSPF, "pass"):
		return Counts{Passed: n}
	case is(row.Disposition, "reject") || is(row.Disposition, "quarantine"):
		return Counts{Failed: n, Stopped: n}
	}
	return Counts{Failed: n}
}

func parseTLS(file []byte) (all []received, err error) {
	var report tlsrpt.Report
	if err := json.Unmarshal(file, &report); err != nil {
		return nil, fmt.Errorf("read a TLS report: %w", err)
	}
	for _, result := range report.Results {
		i := slices.IndexFunc(all, func(r received) bool { return strings.EqualFold(r.Domain, result.Policy.Domain) })
		if i < 0 {
			if i = len(all); i == maxDomains {
				return all, fmt.Errorf("the TLS report covers more than %d domains", maxDomains)
			}
			all = append(all, received{Kind: TLS, Domain: result.Policy.Domain, Begin: report.Range.Start.UTC(), id: report.ID})
		}
		all[i].Total.add(Counts{Passed: uint64(result.Summary.Successful), Failed: uint64(result.Summary.Failed)})
		for _, f := range result.Failures {
			all[i].Sources = append(all[i].Sources, Source{Name: hostText(f.Host), Problem: hostText(f.Type), Counts: Counts{Failed: uint64(f.Count)}})
		}
	}
	return all, nil
}

// hostText is a stranger's text, short and with only what names of hosts have: it is kept, and shown on terminals.
func hostText(s string) string {
	return strings.Map(func(r rune) rune {
		if !strings.ContainsRune("abcdefghijklmnopqrstuvwxyz0123456789.-_*", r) {
			return '?'
		}
		return r
	}, strings.ToLower(s[:min(len(s), 64)]))
}
