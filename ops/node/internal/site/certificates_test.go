package site

import (
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/certificate"
	"github.com/quorumail/quorumail/ops/dnsplan"
)

func TestCertificateOfAnSMTPOnlyFrontEndDoesNotCountForClients(t *testing.T) {
	var front admin.FrontEnd
	front.Hostname, front.Files, front.Ports = "mx.example.test", true, map[string]uint16{"smtp": 25}
	s := &Site{Certificate: certificate.New(certificate.Config{}), Planner: &dnsplan.Planner{
		Lookup: func(string) (string, bool) { return "", false }, FrontEnds: func() []admin.FrontEnd { return []admin.FrontEnd{front} }}}
	if s.PubliclyTrusted("mta-sts.example.test") {
		t.Error("clients connect to the store nodes, which have only the cluster's own certificate")
	}
}
