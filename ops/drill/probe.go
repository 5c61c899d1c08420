package drill

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"fmt"
	"io"
	"math/rand/v2"

	"github.com/quorumail/quorumail/internal/compose"
	"github.com/quorumail/quorumail/protocol/smtp/smtpd"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// probe is the number of a probe message. Probes with odd numbers are large.
type probe int

// The sizes of probes, in lines of 57 random bytes. A large one is too large for a Raft command
// even when compressed (16 KiB), and within the lowest possible smtp.max_message_bytes (64 KiB).
const (
	smallLines    = 8
	largeLines    = 600
	maxProbeBytes = 64 << 10
)

const subjectFormat = "Failover drill probe %d"

func (p probe) large() bool { return p%2 == 1 }

func (j *job) address() string { return j.Secret + "@" + smtpd.ProbeDomain }

// message returns the probe's bytes, which are the same on every node and in every attempt.
func (p probe) message(drill string) []byte {
	out := []byte(compose.Text("Subject", fmt.Sprintf(subjectFormat, p)) + compose.MessageID(fmt.Sprintf("%d.%s@%s", p, drill, smtpd.ProbeDomain)) +
		compose.Addresses("From", "probe@"+smtpd.ProbeDomain) + compose.Field("Date", "Thu, 1 Jan 2026 00:00:00 +0000") + "\r\n")
	lines := smallLines
	if p.large() {
		lines = largeLines
	}
	random, line := rand.NewChaCha8(sha256.Sum256(out)), make([]byte, 57)
	for range lines {
		_, _ = random.Read(line) // never fails
		out = append(base64.StdEncoding.AppendEncode(out, line), "\r\n"...)
	}
	return out
}

// identify returns the probe that a stored message is, and whether the bytes below the server's
// trace fields are those that were sent. It returns -1 if the message is not a probe at all.
func identify(stored []byte, drill string) (p probe, intact bool) {
	i := bytes.Index(stored, []byte("\r\nSubject: "))
	if i < 0 {
		return -1, false
	}
	sent := stored[i+2:]
	if _, err := fmt.Fscanf(bytes.NewReader(sent), "Subject: "+subjectFormat+"\r\n", &p); err != nil || p < 0 {
		return -1, false
	}
	return p, bytes.Equal(sent, p.message(drill))
}

// inventory is what one node holds.
type inventory struct {
	Copies     map[probe]int `json:"copies"`
	Damaged    []probe       `json:"damaged"`
	Unreadable int           `json:"unreadable"` // messages whose body this node does not have, or not yet
}

// read reads all probes from this node's own disk.
func (s *Service) read(ctx context.Context, req request) (inventory, error) {
	out := inventory{Copies: map[probe]int{}}
	now, err := s.latestOf(ctx, req.Drill)
	if err != nil {
		return out, err
	}
	v := s.cfg.Store.View()
	defer v.Close()
	inbox, err := v.MailboxByName(now.account, "INBOX")
	if err != nil {
		return out, fmt.Errorf("open the probes' mailbox: %w", err)
	}
	err = v.Entries(now.account, store.MailboxID(inbox.Id), 1, func(_ store.UID, e *storepb.Entry) bool {
		stored, id, err := s.readBody(ctx, v, store.EmailID(e.Email))
		if err != nil {
			out.Unreadable++
			return true
		}
		p, intact := identify(stored, req.Drill)
		if out.Copies[p]++; !intact || sha256.Sum256(stored) != id.Digest() {
			out.Damaged = append(out.Damaged, p)
		}
		return true
	})
	return out, err
}

func (s *Service) readBody(ctx context.Context, v *state.View, email store.EmailID) (raw []byte, id store.BodyID, err error) {
	e, err := v.Email(email)
	if err != nil {
		return nil, id, err
	}
	if id, err = store.BodyIDFromBytes(e.BodyId); err != nil {
		return nil, id, err
	}
	body, err := s.cfg.OpenBody(ctx, id)
	if err != nil {
		return nil, id, err
	}
	defer body.Close()
	raw, err = io.ReadAll(io.LimitReader(body, maxProbeBytes))
	return raw, id, err
}

// count compares the nodes' inventories with the acknowledged probes. A probe counts once,
// however many nodes agree that it is lost, duplicated or damaged.
func count(acknowledged []probe, nodes []inventory) (lost, duplicated, damaged int) {
	missing, twice, changed := map[probe]bool{}, map[probe]bool{}, map[probe]bool{}
	for _, n := range nodes {
		for _, p := range acknowledged {
			if n.Copies[p] == 0 {
				missing[p] = true
			}
		}
		for p, copies := range n.Copies {
			if copies > 1 && p >= 0 {
				twice[p] = true
			}
		}
		for _, p := range n.Damaged {
			changed[p] = true
		}
	}
	return len(missing), len(twice), len(changed)
}
