package repository

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"filippo.io/age"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/internal/linklocal"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/objects"
	"github.com/quorumail/quorumail/store"
)

const (
	format       = 2 // 1 is the folder of package backup
	labelName    = "repository.json"
	snapshotsDir = "snapshots/"
	statesDir    = "states/"
	deltasDir    = "deltas/" // older binaries do not know it, so they prune nothing there
	listsDir     = "packlists/"
	packsDir     = "packs/"
	indexesDir   = "indexes/"
	// maxJSONBytes bounds the label and the records, when written and when read. Only a record of a
	// data format without pack lists grows with the mail, by about 100 bytes for each pack.
	maxJSONBytes = 1 << 30
)

// Config says where a repository is and how it is worked on.
type Config struct {
	admin.BackupPlace
	Scratch   string                      // an existing folder
	Pacer     *backup.Pacer               // nil: at full speed
	Fence     func(context.Context) error // fails unless this is still the only writer; nil: nothing is written
	PackBytes int64                       // at which a pack is ended; default 16 MiB
	// CompareEvery is how often a backup with a delta is compared with the whole live state. 0: always.
	CompareEvery time.Duration
	// Keep is Retention.Last. Above 1, chains are so short that the kept backups have two bases.
	Keep int
	// OneJob promises that the Repository serves one job of the only writer, in one goroutine. It
	// then reads each record once, and reuses listings until it writes.
	OneJob bool
}

// Repository is an open one. It needs no closing.
type Repository struct {
	cfg     Config
	objects objects.Store
	key     *age.X25519Identity
	label   label

	labelRevision int
	jobCache      *cache // with Config.OneJob
}

type label struct {
	Format int    `json:"format"`
	Owner  string `json:"owner"`
	// Key is a digest of the public key, which is not told: with it, whoever runs the store could make up a backup.
	Key string `json:"key,omitempty"`
}

// IsAt tells whether a location is a URL, or a folder in which this machine sees a repository.
func IsAt(location string) bool {
	if objects.IsURL(location) {
		return true
	}
	_, err := os.Stat(filepath.Join(location, labelName))
	return err == nil
}

func connect(c Config) (r *Repository, err error) {
	c.PackBytes = cmp.Or(c.PackBytes, 16<<20)
	r = &Repository{cfg: c}
	if c.AgeKey != "" {
		if r.key, err = parseKey(c.AgeKey); err != nil {
			return nil, err
		}
	}
	var control objects.Control
	if c.NoLinkLocal {
		control = linklocal.Refuse
	}
	r.objects, err = objects.OpenWithControl(c.Location, c.AccessKey, c.SecretKey, control)
	return r, err
}

// Open opens one that exists: an empty place may be a disk that is not mounted. store.ErrNotFound, backup.ErrVersion.
func Open(ctx context.Context, c Config) (*Repository, error) {
	r, err := connect(c)
	if err != nil {
		return nil, err
	}
	return r, r.readLabel(ctx)
}

// Init makes a repository in an empty place, or opens the owner's. With adopt it takes over another's.
func Init(ctx context.Context, c Config, owner string, adopt bool) (*Repository, error) {
	r, err := connect(c)
	if err != nil {
		return nil, err
	}
	if err := r.checkClaim(ctx, owner, adopt); err != nil {
		return nil, err
	}
	r.label = label{Format: format, Owner: owner, Key: keyDigest(r.key)}
	return r, r.revise(ctx, labelName, &r.labelRevision, r.label) // also when it is the same, to see that writing works
}

// checkClaim reports why owner cannot write backups to the place.
func (r *Repository) checkClaim(ctx context.Context, owner string, adopt bool) error {
	err := r.readLabel(ctx)
	if errors.Is(err, store.ErrNotFound) {
		return r.checkUnlabelled(ctx, adopt)
	} else if err == nil && !adopt {
		return r.OwnedBy(owner)
	}
	return err
}

// OwnedBy refuses a repository that another cluster writes to.
func (r *Repository) OwnedBy(owner string) error {
	if r.label.Owner != owner {
		return i18n.Errorf(store.ErrInvalid, "backup.other-cluster", `%s contains the backups of another cluster, or of this cluster's other site: choose another location or, if that cluster no longer exists, take them over with "quorumail backup target" and --adopt`,
			r.cfg.Location)
	}
	return nil
}

func (r *Repository) readLabel(ctx context.Context) error {
	at := r.cfg.Location
	if objects.IsURL(at) {
		there, err := r.objects.List(ctx, "")
		if err != nil {
			return err
		}
		r.labelRevision = latestRevisions(there)[labelName]
	}
	err := r.reread(ctx, func() error { return r.getJSON(ctx, revisionName(labelName, r.labelRevision), &r.label) })
	switch {
	case errors.Is(err, store.ErrNotFound):
		return i18n.Errorf(store.ErrNotFound, "backup.not-found",
			"no backups found at %s (is the disk mounted, and is its node running?)", at)
	case err != nil:
		return err
	case r.label.Format != format:
		return fmt.Errorf("%s has format %d, but this binary supports format %d: %w", at, r.label.Format, format, backup.ErrVersion)
	case r.label.Key == keyDigest(r.key):
		return nil
	case r.key == nil:
		return i18n.Errorf(store.ErrInvalid, "backup.key-needed", "the backups at %s are encrypted: give their key with --age-key", at)
	case r.label.Key == "":
		return i18n.Errorf(store.ErrInvalid, "backup.not-encrypted", "the backups at %s are not encrypted: omit the key, or choose a new location for encrypted backups", at)
	}
	return i18n.Errorf(store.ErrInvalid, "backup.other-key", "the backups at %s are encrypted with a different key", at)
}

func (r *Repository) checkEmpty(ctx context.Context) error {
	there, err := r.objects.List(ctx, "")
	for _, name := range slices.Sorted(maps.Keys(there)) {
		ours := slices.Contains([]string{snapshotsDir, statesDir, deltasDir, listsDir, packsDir, indexesDir}, strings.TrimSuffix(name, "/")+"/")
		if !ours && !backup.OfFileSystem(name) && !strings.HasPrefix(name, labelName+objects.Unfinished) {
			return backup.NotEmpty(r.cfg.Location, name)
		}
	}
	return err
}

func (r *Repository) putJSON(ctx context.Context, name string, v any) error {
	raw, err := json.Marshal(v)
	if err != nil {
		return err
	}
	if len(raw) > maxJSONBytes {
		return store.Errorf(store.ErrTooLarge, "%s would have %d MiB, which is too large to be read again", name, len(raw)>>20)
	}
	if err := r.cfg.Fence(ctx); err != nil {
		return err
	}
	return r.upload(ctx, name, io.NewSectionReader(bytes.NewReader(raw), 0, int64(len(raw))))
}

func (r *Repository) getJSON(ctx context.Context, name string, v any) error {
	content, err := r.objects.Get(ctx, name)
	if err != nil {
		return err
	}
	defer content.Close()
	raw, err := io.ReadAll(io.LimitReader(content, maxJSONBytes))
	if err == nil && json.Unmarshal(raw, v) != nil {
		return damage{name}
	}
	return err
}

// damage names objects that are missing or not as they were written.
type damage []string

func (d damage) Unwrap() error { return backup.ErrDamaged }

func (d damage) Error() string {
	return i18n.Stored("backup.damaged", "the backup is damaged: %s is missing or modified (%d in total)", d[0], len(d))
}

// orNil is no error where there is no damage.
func (d damage) orNil() error {
	if len(d) == 0 {
		return nil
	}
	return d
}
