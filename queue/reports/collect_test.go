package reports

import (
	"archive/zip"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// aggregate is in the form of RFC 7489, and about the day before that of a site.
func aggregate(id any) string {
	return fmt.Sprintf(`<?xml version="1.0" encoding="windows-1252"?><feedback>
<report_metadata><org_name>Caf`+"\xe9"+`</org_name><report_id>%v</report_id><date_range><begin> 1795910400 </begin><end>1795996799</end></date_range></report_metadata>
<policy_published><domain>Example.ORG</domain><p>reject</p><pct>100</pct></policy_published>
<record><row><source_ip>192.0.2.1</source_ip><count>10</count><policy_evaluated><dkim>fail</dkim><spf>Pass</spf></policy_evaluated></row></record>
<record><row><source_ip>192.0.2.6</source_ip><count>1</count><policy_evaluated><disposition>reject</disposition></policy_evaluated></row></record>
</feedback>`, id)
}

const ofTLS = `{"report-id": "1", "date-range": {"start-datetime": "2026-11-29T00:00:00Z"}, "policies": [
{"policy": {"policy-domain": "example.org", "mx-host": "*.example.org"}, "summary": {"total-successful-session-count": 5, "total-failure-session-count": 2},
 "failure-details": [{"result-type": "certificate-expired", "receiving-mx-hostname": "mx\u001b[2J", "failed-session-count": 2}]},
{"policy": {"policy-domain": "example.org"}, "summary": {"total-successful-session-count": 1}}]}`

func gzipped(text string) string {
	var b bytes.Buffer
	z, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	_, _ = io.WriteString(z, text)
	_ = z.Close()
	return b.String()
}

func zipped(files ...string) string {
	var b bytes.Buffer
	z := zip.NewWriter(&b)
	for i, text := range files {
		w, _ := z.Create(fmt.Sprint(i, ".xml"))
		_, _ = io.WriteString(w, text)
	}
	_ = z.Close()
	return b.String()
}

const announced = "From: reports@far.test\r\nSubject: Report domain: example.org\r\n"

func (s *site) receive(header string, files ...string) {
	for _, file := range files {
		s.must(s.post(s.t.Context(), nil, nil, func(w io.Writer) error {
			_, err := fmt.Fprintf(w, "%sContent-Type: application/octet-stream\r\nContent-Transfer-Encoding: base64\r\n\r\n%s\r\n", header,
				base64.StdEncoding.EncodeToString([]byte(file)))
			return err
		}))
	}
}

func TestEachReportCountsOnceInAnyForm(t *testing.T) {
	s := newSite(t)
	s.receive(announced, "\ufeff"+aggregate(1), gzipped(aggregate(2))+"\r\n", zipped(aggregate(3), aggregate(3), aggregate(1)), gzipped(ofTLS))
	s.receive("From: a@other.test\r\nContent-Disposition: attachment; filename=\"other.test!example.org!1!2.xml\"\r\n", aggregate(1))
	s.before = func() error { return s.node().Collect(t.Context()) } // another leader is quicker
	const want = "dmarc 4 {40 4 4} {192.0.2.6  {0 4 4}}; tls 1 {6 2 0} {mx??2j certificate-expired {0 2 0}}"
	s.shows(want)
	s.receive(announced, aggregate(2), ofTLS)
	s.shows(want)
	s.before = func() error { return errors.New("a command, though no mail has come") }
	s.shows(want)
}

func TestRubbishNeitherCountsNorHoldsUp(t *testing.T) {
	s := newSite(t)
	with := func(old, new string) string { return strings.Replace(aggregate(0), old, new, 1) }
	s.receive(announced, "", "PK", "{", gzipped(aggregate(0))[:99], gzipped(gzipped(aggregate(0))), with("Example.ORG", "other.test"), with(">10<", ">-1<"),
		with("1795910400", "1000"), with("1795910400", "9223372036854775807"), with("1795910400", "1895910400"), with("Caf", "&entity;"),
		gzipped(with("<record>", strings.Repeat("<record/>", 3*maxRecords)+"<record>")), gzipped(strings.Replace(ofTLS, "[", "["+strings.Repeat("{},", 6*maxRecords), 1)))
	s.receive("Authentication-Results: mx.example.org; dmarc=fail\r\n"+announced, aggregate(0))
	s.receive("From: a@far.test\r\nSubject: what does this mean?\r\n", aggregate(0))
	s.receive(announced, aggregate(1))
	s.shows("dmarc 1 {10 1 1} {192.0.2.6  {0 1 1}}")
}

func TestBombsAreNotUnpacked(t *testing.T) {
	half := strings.Repeat(" ", maxUnpackedBytes/2+100)
	for name, bomb := range map[string]string{"gzip": gzipped(half + half), "zip": zipped(half, half), "many": zipped(slices.Repeat([]string{"x"}, maxFiles+1)...)} {
		var u unpacker
		if err := u.unpack(strings.NewReader(bomb)); !errors.Is(err, errTooLarge) || u.usedBytes > maxUnpackedBytes+1 {
			t.Errorf("%s: %v after %d bytes", name, err, u.usedBytes)
		}
	}
}

func TestBombsAreReadOneAtATime(t *testing.T) {
	s := newSite(t)
	s.receive(announced, gzipped(strings.Repeat(" ", maxUnpackedBytes+1)), aggregate(1))
	if err := s.node().Collect(t.Context()); !errors.Is(err, errBacklog) {
		t.Errorf("got %v", err)
	}
	s.shows("dmarc 1 {10 1 1} {192.0.2.6  {0 1 1}}")
}

func TestStrangersCannotKeepReportsWithoutBound(t *testing.T) {
	s := newSite(t)
	for i := range maxPerReporter + 1 {
		s.receive(announced, aggregate(i))
	}
	s.shows("dmarc 30 {300 30 30} {192.0.2.6  {0 30 30}}")
	for i := range maxReceived {
		s.receive(strings.Replace(announced, "far", fmt.Sprint("far", i), 1), aggregate(i))
	}
	s.shows("dmarc 100 {1000 100 100} {192.0.2.6  {0 100 100}}")
}

func FuzzSourcesAreShortAndPrintable(f *testing.F) {
	f.Add([]byte(aggregate(1)))
	f.Add([]byte(ofTLS))
	f.Fuzz(func(t *testing.T, file []byte) {
		all, _ := parseFile(file)
		for _, r := range all {
			for _, s := range r.Sources {
				if text := s.Name + s.Problem; len(text) > 128 || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
					t.Errorf("%q", text)
				}
			}
		}
	})
}

func TestOneDomainDoesNotStopCollecting(t *testing.T) {
	s := newSite(t)
	s.receive(announced, aggregate(1))
	r := s.node()
	resolve := r.cfg.Resolve
	r.cfg.Addresses = func() []string { return []string{"postmaster@suspended.test", "postmaster@example.org"} }
	r.cfg.Resolve = func(ctx context.Context, a smtp.Address) ([]state.Recipient, error) {
		if a.Domain == "suspended.test" {
			return nil, store.ErrUnavailable
		}
		return resolve(ctx, a)
	}
	if err := r.Collect(t.Context()); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("the failure is reported as %v", err)
	}
	v := s.View()
	defer v.Close()
	if all, err := Sum(v, "", time.Time{}); err != nil || len(all) != 1 {
		t.Errorf("collected %v, %v", all, err)
	}
}

func TestAliasOfASuspendedDomainIsNoFailure(t *testing.T) {
	s := newSite(t)
	for _, put := range []*storepb.PutDomain{
		{Domain: &storepb.Domain{Name: "alias.test", AliasOf: "example.org"}, Create: true},
		{Domain: &storepb.Domain{Name: "example.org", Suspended: true}},
	} {
		s.Do(&storepb.Command{Op: &storepb.Command_PutDomain{PutDomain: put}})
	}
	r := s.node()
	r.cfg.Resolve = func(context.Context, smtp.Address) ([]state.Recipient, error) { return nil, store.ErrUnavailable }
	s.must(r.Collect(t.Context()))
}
