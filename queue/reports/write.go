package reports

import (
	"bytes"
	"compress/gzip"
	"encoding/base64"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/dmarc"
	"github.com/quorumail/quorumail/protocol/smtp"
	"github.com/quorumail/quorumail/protocol/tlsrpt"
	"github.com/quorumail/quorumail/store/record"
)

// draft is a report that is about to be sent.
type draft struct {
	topic
	from       smtp.Address
	to         []string
	now        time.Time
	begin, end time.Time // end is the first second that it is not about
	rows       []record.Row[string]
}

// submitter is our domain, as the DNS writes it.
func (d *draft) submitter() string {
	address := d.from.Wire(false)
	return address[strings.LastIndexByte(address, '@')+1:]
}

func (d *draft) id() string {
	return fmt.Sprintf("%d.%s.%s@%s", d.begin.Unix(), d.kind, d.domain, d.submitter())
}

// write writes the message (RFC 9990 §3.5.2, RFC 8460 §5.3).
func (d *draft) write(w io.Writer) error {
	encode, whole, part, ending, fields := d.encodeDMARC, "multipart/mixed", "application/gzip", "xml", ""
	if d.kind == TLS { // RFC 8460 §3: it must arrive in spite of the trouble that it tells of
		encode, whole, part, ending = d.encodeTLS, `multipart/report; report-type="tlsrpt"`, "application/tlsrpt+gzip", "json"
		fields = "TLS-Report-Domain: " + d.domain + "\r\nTLS-Report-Submitter: " + d.submitter() + "\r\nTLS-Required: No\r\n"
	}
	var packed, b bytes.Buffer
	z := gzip.NewWriter(&packed)
	if err := errors.Join(encode(z), z.Close()); err != nil {
		return fmt.Errorf("encode the report: %w", err)
	}
	fmt.Fprintf(&b, "Return-Path: <>\r\nFrom: <%s>\r\nTo: <%s>\r\nDate: %s\r\n", d.from.Wire(false), strings.Join(d.to, ">,\r\n <"), d.now.Format(time.RFC1123Z))
	fmt.Fprintf(&b, "Subject: Report Domain: %s\r\n Submitter: %s\r\n Report-ID: <%s>\r\nMessage-ID: <%[3]s>\r\n", d.domain, d.submitter(), d.id())
	fmt.Fprintf(&b, "%sAuto-Submitted: auto-generated\r\nMIME-Version: 1.0\r\nContent-Type: %s; boundary=report\r\n\r\n", fields, whole)
	fmt.Fprintf(&b, "--report\r\nContent-Type: text/plain\r\n\r\nThis is an aggregate %s report from %s for %s.\r\n", strings.ToUpper(string(d.kind)), d.submitter(), d.domain)
	fmt.Fprintf(&b, "--report\r\nContent-Type: %s\r\nContent-Transfer-Encoding: base64\r\n", part)
	fmt.Fprintf(&b, "Content-Disposition: attachment;\r\n filename=\"%s!%s!%d!%d.%s.gz\"\r\n\r\n", d.submitter(), d.domain, d.begin.Unix(), d.end.Unix()-1, ending)
	for line := range slices.Chunk(packed.Bytes(), 57) {
		b.WriteString(base64.StdEncoding.EncodeToString(line) + "\r\n")
	}
	b.WriteString("--report--\r\n")
	_, err := b.WriteTo(w)
	return err
}

// encodeDMARC names the record that was seen last, if it changed during the day.
func (d *draft) encodeDMARC(w io.Writer) error {
	report := dmarc.Report{Namespace: dmarc.ReportNamespace, Version: "1.0", Organisation: d.submitter(), Email: d.from.Wire(false), ID: d.id(),
		Begin: d.begin.Unix(), End: d.end.Unix() - 1}
	var newest uint64
	for _, m := range d.rows {
		var e evaluation
		if err := json.Unmarshal([]byte(m.Value), &e); err != nil {
			return err
		}
		if m.Revision > newest {
			newest, report.Published = m.Revision, e.Published
		}
		e.Row.Count = uint32(m.Count())
		report.Rows = append(report.Rows, e.Row)
	}
	text, err := xml.MarshalIndent(report, "", " ")
	if err == nil {
		_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, text)
	}
	return err
}

func (d *draft) encodeTLS(w io.Writer) error {
	report := tlsrpt.Report{Organisation: d.submitter(), Contact: d.from.Wire(false), ID: d.id(), Range: tlsrpt.DateRange{Start: d.begin, End: d.end.Add(-time.Second)}}
	for _, m := range d.rows {
		var s tlsrpt.Session
		if err := json.Unmarshal([]byte(m.Value), &s); err != nil {
			return err
		}
		i := slices.IndexFunc(report.Results, func(r tlsrpt.Result) bool { return reflect.DeepEqual(r.Policy, s.Policy) })
		if i < 0 {
			i, report.Results = len(report.Results), append(report.Results, tlsrpt.Result{Policy: s.Policy})
		}
		result, n := &report.Results[i], uint32(m.Count())
		if s.Failure.Type == "" {
			result.Summary.Successful += n
			continue
		}
		s.Failure.Count = n
		result.Summary.Failed += n
		result.Failures = append(result.Failures, s.Failure)
	}
	return json.NewEncoder(w).Encode(report)
}
