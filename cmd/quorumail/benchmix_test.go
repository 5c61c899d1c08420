package main

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/emersion/go-imap/v2"
	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/quorumail/quorumail/ops/bench"
	"github.com/quorumail/quorumail/protocol/dkim"
	"github.com/quorumail/quorumail/queue/route/routetest"
)

const (
	mixClients  = 16
	mixMessages = 1600
)

// BenchmarkRealisticMix sends bench.Mix as it would arrive from the Internet: DKIM-signed, over
// STARTTLS, with one connection and one full handshake per message. An IMAP client for each account
// idles and fetches every new message over TLS; a message counts as delivered after that. CPU time
// is counted until the server is idle, so it includes indexing and compaction.
func BenchmarkRealisticMix(b *testing.B) {
	senders := newMixSenders(b)
	prepared := map[bool]bench.Options{} // all sides get the same messages
	load := func(accounts []bench.Account, warmUp bool) bench.Options {
		seed, count := uint64(1), numberFromEnv("QUORUMAIL_MESSAGES", mixMessages)
		if warmUp {
			seed, count = 2, 2*mixClients
		}
		if prepared[warmUp].Mail == nil {
			prepared[warmUp] = mixLoad(b, senders, accounts, seed, count)
		}
		return prepared[warmUp]
	}
	contest{title: "Realistic mix", rounds: 2, load: load, senders: senders, untilIdle: true}.run(b)
}

func mixLoad(b *testing.B, senders *mixSenders, accounts []bench.Account, seed uint64, count int) bench.Options {
	mail := bench.Prepare(count, func(n int) bench.Mail {
		return senders.sign(b, bench.Mix(seed, n, accounts[n%len(accounts)].Address))
	})
	o := fromInternet()
	o.Mail = mail
	return o
}

// fromInternet returns the behaviour of the mix's clients.
func fromInternet() bench.Options {
	return bench.Options{Clients: mixClients, Reconnect: true, Read: true, TLS: mixTLS(), Proxy: netip.MustParseAddr(proxyHost)}
}

// mixTLS is the clients' configuration. Like most mail servers, they do not verify certificates. They
// do require that every side does the same work.
func mixTLS() *tls.Config {
	return &tls.Config{
		InsecureSkipVerify: true, MinVersion: tls.VersionTLS13, DynamicRecordSizingDisabled: true,
		CurvePreferences: []tls.CurveID{tls.X25519},
		VerifyConnection: func(s tls.ConnectionState) error {
			if s.DidResume || s.PeerCertificates[0].PublicKeyAlgorithm != x509.ECDSA {
				return errors.New("the benchmark needs a full handshake with an ECDSA certificate")
			}
			return nil
		},
	}
}

// mixSenders are the domains that the mix comes from, each with SPF, DKIM (RSA, 2048 bits), DMARC
// and reverse DNS.
type mixSenders struct {
	zone     *routetest.Zone
	signers  map[string]*dkim.Signer // by domain
	quick    *quickKey
	keyLines string // the DKIM records, each on a line as "name value"
}

func newMixSenders(b testing.TB) *mixSenders {
	s := &mixSenders{zone: routetest.New(". 3600 SOA ns.test. hostmaster.test. 1 1 1 1 3600"), signers: map[string]*dkim.Signer{}}
	key, err := dkim.GenerateRSA(bench.MixDomain(0), "s1") // generating one for each domain takes long
	if err != nil {
		b.Fatal(err)
	}
	s.quick = newQuickKey(b)
	for i := range bench.MixDomains {
		key.Domain = bench.MixDomain(i)
		record, err := key.Record()
		if err != nil {
			b.Fatal(err)
		}
		if s.signers[key.Domain], err = dkim.NewSigner(key); err != nil {
			b.Fatal(err)
		}
		server := bench.MixServer(i)
		ip := server.Address.As4()
		s.zone.Add(record.Zone(),
			fmt.Sprintf(`%s. TXT "v=spf1 include:spf.%[1]s -all"`, key.Domain),
			fmt.Sprintf(`spf.%s. TXT "v=spf1 ip4:192.0.2.0/24 ip4:%s -all"`, key.Domain, server.Address),
			fmt.Sprintf(`_dmarc.%s. TXT "v=DMARC1; p=reject"`, key.Domain),
			fmt.Sprintf("%s. MX 10 %s.", key.Domain, server.Name),
			fmt.Sprintf("%s. A %s", server.Name, server.Address),
			fmt.Sprintf("%d.%d.%d.%d.in-addr.arpa. PTR %s.", ip[3], ip[2], ip[1], ip[0], server.Name))
		s.keyLines += fmt.Sprintf("s1._domainkey.%s %s\n", key.Domain, record.Value)
		s.zone.Add(fmt.Sprintf("%s._domainkey.%s. TXT %q %q", quickSelector, key.Domain, s.quick.record[:255], s.quick.record[255:]))
		s.keyLines += fmt.Sprintf("%s._domainkey.%s %s\n", quickSelector, key.Domain, s.quick.record)
	}
	return s
}

func (s *mixSenders) sign(b *testing.B, m bench.Mail) bench.Mail {
	_, domain, _ := strings.Cut(m.From, "@")
	field, err := s.signers[domain].Sign(b.Context(), func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(m.Data)), nil })
	if err != nil {
		b.Error(err)
	}
	m.Data = slices.Concat(field, m.Data)
	return m
}

// checkDelivered proves on the first account that the server did the work that it is charged for:
// each message arrived over TLS from the Internet, was checked, is intact, and can be found.
func checkDelivered(b *testing.B, o bench.Options, wantInHeader []string) {
	c, err := imapclient.DialStartTLS(o.IMAP[0], &imapclient.Options{TLSConfig: o.TLS})
	if err != nil {
		b.Fatal(err)
	}
	defer c.Close()
	account := o.Accounts[0]
	if err := c.Login(account.Address, account.Password).Wait(); err != nil {
		b.Fatal(err)
	}
	inbox, err := c.Select("INBOX", nil).Wait()
	if err != nil {
		b.Fatal(err)
	}
	// After a long run, o.Mail has only the last messages. They may have arrived out of order.
	first := max(1, int(inbox.NumMessages)-4*len(o.Mail))
	stored, err := c.Fetch(imap.SeqSet{{Start: uint32(first), Stop: 0}}, &imap.FetchOptions{BodySection: []*imap.FetchItemBodySection{{Peek: true}}}).Collect()
	if err != nil {
		b.Fatal(err)
	}
	for n, sent := range o.Mail {
		if sent.To != account.Address {
			continue
		}
		_, body, _ := bytes.Cut(sent.Data, []byte("\r\n\r\n"))
		i := slices.IndexFunc(stored, func(m *imapclient.FetchMessageBuffer) bool { return bytes.HasSuffix(m.BodySection[0].Bytes, body) })
		if i < 0 {
			b.Fatalf("message %d is missing, or its body has changed", n)
		}
		header, _, _ := strings.Cut(string(stored[i].BodySection[0].Bytes), "\r\nDKIM-Signature:")
		for _, want := range append(wantInHeader, "with ESMTPS", sent.Server.Address.String()) {
			if !strings.Contains(header, want) {
				b.Fatalf("the server did not add %q to message %d:\n%s", want, n, header)
			}
		}
	}
	for word, want := range map[string]bool{"regards": true, "qzqzqzqz": false} {
		found, err := c.Search(&imap.SearchCriteria{Body: []string{word}}, nil).Wait()
		if err != nil || (len(found.AllSeqNums()) > 0) != want {
			b.Fatalf("search for %q: %v, %v", word, found, err)
		}
	}
}
