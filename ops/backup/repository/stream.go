package repository

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"filippo.io/age"
	"github.com/klauspost/compress/zstd"

	"github.com/quorumail/quorumail/internal/lazy"
	"github.com/quorumail/quorumail/internal/task"
	"github.com/quorumail/quorumail/ops/backup"
	"github.com/quorumail/quorumail/ops/backup/objects"
	"github.com/quorumail/quorumail/store"
)

// windowBytes bounds the memory of compression.
const windowBytes = 1 << 20

// draft is an object on its way into a scratch file, compressed and encrypted.
type draft struct {
	io.Writer
	file   *os.File // its maker closes it
	digest hash.Hash
	layers []io.Closer
}

func (r *Repository) newDraft() (*draft, error) {
	file, err := backup.Scratch(r.cfg.Scratch)
	if err != nil {
		return nil, err
	}
	d := &draft{file: file, digest: sha256.New()}
	d.Writer = io.MultiWriter(roomCheck(r.cfg.Scratch), file, d.digest)
	if r.key != nil {
		err = d.wrap(age.Encrypt(d.Writer, r.key.Recipient()))
	}
	if err == nil {
		err = d.wrap(zstd.NewWriter(d.Writer, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithEncoderConcurrency(1), zstd.WithWindowSize(windowBytes)))
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return d, nil
}

// roomCheck refuses bytes for which a scratch folder has no room. How large a state is, is known only when it has been written.
type roomCheck string

func (dir roomCheck) Write(p []byte) (int, error) {
	if err := backup.NeedRoom(string(dir), int64(len(p))); err != nil {
		return 0, err
	}
	return len(p), nil
}

func (d *draft) wrap(layer io.WriteCloser, err error) error {
	d.Writer, d.layers = layer, append(d.layers, layer)
	return err
}

// put stores a draft. A name that is a directory's is completed by the digest, and a random part that tells a new copy from a damaged one.
func (r *Repository) put(ctx context.Context, name string, d *draft) (whole string, sizeBytes int64, err error) {
	for _, layer := range slices.Backward(d.layers) {
		if err := layer.Close(); err != nil {
			return "", 0, err
		}
	}
	if sizeBytes, err = d.file.Seek(0, io.SeekCurrent); err != nil {
		return "", 0, err
	}
	if strings.HasSuffix(name, "/") {
		name += fmt.Sprintf("%x-%.8s", d.digest.Sum(nil), strings.ToLower(rand.Text()))
	}
	return name, sizeBytes, r.upload(ctx, name, io.NewSectionReader(d.file, 0, sizeBytes))
}

var objectName = lazy.Regexp(`^(states|deltas|packlists|packs|indexes)/[0-9a-f]{64}-[a-z2-7]{8}$`)

// get reads a state or a pack. All of it is fetched first, which tells damage from a broken line, and lets no wrong byte out.
func (r *Repository) get(ctx context.Context, name string) (io.ReadCloser, error) {
	file, err := backup.Scratch(r.cfg.Scratch)
	if err != nil {
		return nil, err
	}
	return r.getInto(ctx, name, file)
}

// getInto is get with a file for the download. It takes the file over.
func (r *Repository) getInto(ctx context.Context, name string, file *os.File) (io.ReadCloser, error) {
	if err := r.reread(ctx, func() error { return r.fetch(ctx, name, file) }); err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return r.decode(ctx, file)
}

const (
	// bucketReads is how often an object must fail its checksum before it counts as damaged.
	bucketReads = 4
	rereadDelay = 100 * time.Millisecond
)

// reread repeats a read from a bucket that finds damage, because the damage may have happened in transit.
func (r *Repository) reread(ctx context.Context, read func() error) error {
	for attempt := 1; ; attempt++ {
		err := read()
		if !errors.Is(err, backup.ErrDamaged) || !objects.IsURL(r.cfg.Location) || attempt == bucketReads {
			return err
		}
		if !task.Sleep(ctx, rereadDelay<<(attempt-1)) {
			return ctx.Err()
		}
	}
}

func (r *Repository) fetch(ctx context.Context, name string, to *os.File) error {
	if err := to.Truncate(0); err != nil {
		return err
	}
	return r.download(ctx, name, io.NewOffsetWriter(to, 0))
}

// download copies an object as it is stored, and compares it with the digest in its name.
func (r *Repository) download(ctx context.Context, name string, to io.Writer) error {
	if !objectName().MatchString(name) {
		return damage{name}
	}
	content, err := r.objects.Get(ctx, name)
	if errors.Is(err, store.ErrNotFound) {
		return damage{name}
	}
	if err != nil {
		return err
	}
	defer content.Close()
	return copyChecked(to, r.cfg.Pacer.Reader(ctx, content), name)
}

// copyChecked copies a state or a pack, and compares it with the digest in its name.
func copyChecked(to io.Writer, content io.Reader, name string) error {
	digest := sha256.New()
	if _, err := io.Copy(io.MultiWriter(to, digest), content); err != nil {
		return fmt.Errorf("read %s: %w", name, err)
	}
	if !strings.Contains(name, hex.EncodeToString(digest.Sum(nil))) {
		return damage{name}
	}
	return nil
}

// decode undoes what a draft does. It takes stored over.
func (r *Repository) decode(ctx context.Context, stored io.ReadCloser) (_ io.ReadCloser, err error) {
	var in io.Reader = stored
	if r.key != nil {
		in, err = age.Decrypt(in, r.key)
	}
	if err == nil { // with a concurrency of 1 it has no goroutine and needs no closing
		in, err = zstd.NewReader(in, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(8*windowBytes))
	}
	if err != nil {
		return nil, errors.Join(err, stored.Close())
	}
	return r.cfg.Pacer.Reader(ctx, struct {
		io.Reader
		io.Closer
	}{in, stored}), nil
}
