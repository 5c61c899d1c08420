package alert

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/quorumail/quorumail/ops/health"
)

const (
	journalFile = "alerts-outbox.json"
	// stoppedFile records, as its modification time, when the last alert of a fatal error was sent.
	stoppedFile = "alerts-stopped"
	// journalBytes is allocated while the disk has space, so that the file can be overwritten later.
	journalBytes = 64 << 10
)

// journal is what this node knows about alerts that did not go through the store. The copy in memory
// is the one that counts. The file only keeps a restart from losing or repeating an alert.
type journal struct {
	Outage ledger `json:"outage"` // the loss of the quorum, if this node has mailed it
	// Raised and Resolved have been put into the outbox, but are not in the mail ledger yet.
	Raised   map[string]health.Finding `json:"raised"`
	Resolved map[string]health.Finding `json:"resolved"`
	Outbox   []*outgoing               `json:"outbox"`
}

func (j *journal) empty() bool {
	return len(j.Outage.Open)+len(j.Raised)+len(j.Resolved)+len(j.Outbox) == 0
}

// note records a change for the mail ledger.
func (j *journal) note(c change) {
	j.Raised = ledger{Open: j.Raised}.after(c).Open
	j.Resolved = ledger{Open: j.Resolved}.after(change{raised: c.over, over: c.raised}).Open
}

// unrecorded returns what the mail ledger lacks.
func (j *journal) unrecorded() (c change) {
	for _, f := range j.Raised {
		c.raised = append(c.raised, f)
	}
	for _, f := range j.Resolved {
		c.over = append(c.over, f)
	}
	return c
}

// readJournal takes a missing or damaged file for an empty one: at worst an alert is repeated.
func readJournal(dataDir string) (j journal) {
	raw, err := os.ReadFile(filepath.Join(dataDir, journalFile))
	if err != nil || json.Unmarshal(raw, &j) != nil {
		return journal{}
	}
	return j
}

// write overwrites the file in place, padded with spaces. Unlike replacing the file, that needs no
// free space, except on a copy-on-write file system.
func (j *journal) write(dataDir string) error {
	raw, err := json.Marshal(j)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(filepath.Join(dataDir, journalFile), os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	raw = append(raw, bytes.Repeat([]byte{' '}, max(journalBytes-len(raw), 0))...)
	if _, err = f.Write(raw); err == nil {
		err = f.Truncate(int64(len(raw)))
	}
	return errors.Join(err, f.Close())
}

func (a *Alerter) saveJournal() {
	if err := a.journal.write(a.cfg.DataDir); err != nil {
		a.cfg.Logger.Warn("failed to save the alert outbox; a restart may lose or repeat an alert", "pkg", "alert", "err", err)
	}
}

// allocateFiles creates the files that must be writable on a full disk.
func (a *Alerter) allocateFiles() {
	a.saveJournal()
	path := filepath.Join(a.cfg.DataDir, stoppedFile)
	if _, err := os.Stat(path); errors.Is(err, os.ErrNotExist) && os.WriteFile(path, nil, 0o600) == nil {
		_ = os.Chtimes(path, time.Time{}, time.Unix(1, 0)) // at worst, no such alert in the first hour
	}
}
