package reports

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/compose"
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
	encode, whole, part, ending, fields := d.encodeDMARC, "mixed", "application/gzip", "xml", ""
	if d.kind == TLS { // RFC 8460 §3: it must arrive in spite of the trouble that it tells of
		encode, whole, part, ending = d.encodeTLS, `report; report-type="tlsrpt"`, "application/tlsrpt+gzip", "json"
		fields = compose.Field("TLS-Report-Domain", d.domain) + compose.Field("TLS-Report-Submitter", d.submitter()) + compose.Field("TLS-Required", "No")
	}
	var packed bytes.Buffer
	z := gzip.NewWriter(&packed)
	if err := errors.Join(encode(z), z.Close()); err != nil {
		return fmt.Errorf("encode the report: %w", err)
	}
	header := compose.Field("Return-Path", "<>") + compose.Addresses("From", d.from.Wire(false)) + compose.Addresses("To", d.to...) + compose.Date("Date", d.now) +
		compose.Text("Subject", fmt.Sprintf("Report Domain: %s Submitter: %s Report-ID: <%s>", d.domain, d.submitter(), d.id())) +
		compose.MessageID(d.id()) + fields + compose.Field("Auto-Submitted", "auto-generated")
	text := fmt.Sprintf("This is an aggregate %s report from %s for %s.\n", strings.ToUpper(string(d.kind)), d.submitter(), d.domain)
	name := fmt.Sprintf("%s!%s!%d!%d.%s.gz", d.submitter(), d.domain, d.begin.Unix(), d.end.Unix()-1, ending)
	return compose.Write(w, header, compose.Multipart(whole, compose.PlainText(text), compose.File(part, name, packed.Bytes())))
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
