package cluster

import (
	"bufio"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"path/filepath"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/klauspost/compress/zstd"

	"github.com/quorumail/quorumail/store/durable"
)

const (
	// downloadFolder, in the data directory, holds the snapshot that an off-site member is loading.
	downloadFolder = "download"
	// downloadSyncBytes is how much of a download a power loss can take.
	downloadSyncBytes = 4 << 20
	// While other nodes answer, a download waits for its source as long as a slow link would need to
	// repeat it, and at most maxSourceWait. After that it starts again from another node.
	slowLinkBytesPerSecond = 16 << 10
	maxSourceWait          = 10 * time.Minute
)

// errExporting means that the source is still writing the snapshot.
var errExporting = errors.New("the snapshot is being exported")

// downloadProgress is the durable record of a download.
type downloadProgress struct {
	Source   string     `json:"source"`
	Export   exportInfo `json:"export"`
	Received int64      `json:"received"` // bytes of the file that are durable
}

// download copies an exported snapshot into a file. It does not touch the state or the log. It is
// for one goroutine.
type download struct {
	downloadProgress
	disk durable.Disk
	dir  string
	// open opens the stream methodPullSnapshot to a source.
	open func(ctx context.Context, source string) (net.Conn, error)
	// began is called when the source has named the export. It may be nil.
	began func(exportInfo)

	sourceAway time.Time // since when the source has failed although other nodes answered
}

// openDownload continues the download in a data directory, if there is one.
func openDownload(fs vfs.FS, dataDir string, open func(context.Context, string) (net.Conn, error)) *download {
	d := &download{disk: durable.Disk{FS: fs}, dir: filepath.Join(dataDir, downloadFolder), open: open}
	if readJSON(d.disk, d.progressPath(), &d.downloadProgress) != nil {
		d.downloadProgress = downloadProgress{}
	}
	return d
}

func (d *download) progressPath() string { return filepath.Join(d.dir, "progress.json") }
func (d *download) filePath() string     { return filepath.Join(d.dir, "snapshot.zst") }

func (d *download) complete() bool { return d.Export.Digest != "" && d.Received == d.Export.FileBytes }

func (d *download) discard() error {
	d.downloadProgress, d.sourceAway = downloadProgress{}, time.Time{}
	return d.disk.FS.RemoveAll(d.dir)
}

// resume makes one attempt to complete the download. It returns nil if the file is complete and intact.
func (d *download) resume(ctx context.Context, sources []string, minIndex uint64) error {
	if !d.complete() {
		if err := d.fetchFromAny(ctx, sources, minIndex); err != nil {
			return err
		}
	}
	if err := d.verify(); err != nil {
		return errors.Join(err, d.discard())
	}
	return nil
}

// fetchFromAny stays with one source, because only that node has the export.
func (d *download) fetchFromAny(ctx context.Context, sources []string, minIndex uint64) error {
	if d.Source != "" {
		answered, err := d.fetchFrom(ctx, d.Source, minIndex)
		if answered {
			d.sourceAway = time.Time{}
		}
		if answered || d.Received > 0 && !d.sourceIsGone(ctx, sources) {
			return err
		}
	}
	failures := []error{errors.New("no node can supply a snapshot")}
	for _, source := range sources {
		answered, err := d.fetchFrom(ctx, source, minIndex)
		if answered {
			d.Source, d.sourceAway = source, time.Time{}
			return err
		}
		failures = append(failures, fmt.Errorf("%s: %w", source, err))
	}
	return errors.Join(failures...)
}

// sourceIsGone is called after the source has failed. It tells a lost node from a broken link.
func (d *download) sourceIsGone(ctx context.Context, sources []string) bool {
	for _, other := range sources {
		if other == d.Source {
			continue
		}
		c, err := d.open(ctx, other)
		if err != nil {
			continue
		}
		c.Close()
		if d.sourceAway.IsZero() {
			d.sourceAway = time.Now()
		}
		repeat := time.Duration(1+d.Received/slowLinkBytesPerSecond) * time.Second
		return time.Since(d.sourceAway) >= min(repeat, maxSourceWait)
	}
	d.sourceAway = time.Time{}
	return false
}

// fetchFrom reports whether the source has an export or is writing one.
func (d *download) fetchFrom(ctx context.Context, source string, minIndex uint64) (answered bool, err error) {
	c, err := d.open(ctx, source)
	if err != nil {
		return false, err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.Close() })()
	conn := &line{Conn: c, pause: 2 * offsiteTimeout}
	if err := json.NewEncoder(conn).Encode(pullRequest{Digest: d.Export.Digest, Offset: d.Received, MinIndex: minIndex}); err != nil {
		return false, err
	}
	in := bufio.NewReaderSize(conn, maxPullMessage)
	var answer pullAnswer
	raw, err := in.ReadSlice('\n')
	if err == nil {
		err = json.Unmarshal(raw, &answer)
	}
	switch {
	case err != nil:
		return false, err
	case answer.Error != "":
		return false, errors.New(answer.Error)
	case answer.Export == nil:
		return true, errExporting
	case answer.Export.Digest != d.Export.Digest:
		if err := d.begin(source, *answer.Export); err != nil {
			return true, err
		}
	}
	return true, d.receive(in)
}

// begin replaces what was downloaded so far.
func (d *download) begin(source string, export exportInfo) error {
	if err := errors.Join(d.discard(), d.disk.MkdirAll(d.dir, 0o700)); err != nil {
		return err
	}
	d.downloadProgress = downloadProgress{Source: source, Export: export}
	if d.began != nil {
		d.began(export)
	}
	return nil
}

// receive appends to the file until it is complete or the connection breaks.
func (d *download) receive(in io.Reader) error {
	// Raft copies the uncompressed snapshot, and the new state is built beside the old one.
	need := uint64(d.Export.FileBytes-d.Received+2*d.Export.StateBytes) + exportReserve
	if free, err := d.disk.FreeBytes(d.dir); err == nil && free < need {
		return fmt.Errorf("not enough disk space for a snapshot: %d MiB needed, %d MiB free", need>>20, free>>20)
	}
	f, err := d.disk.FS.OpenReadWrite(d.filePath(), vfs.WriteCategoryUnspecified)
	if err != nil {
		return err
	}
	defer f.Close()
	for !d.complete() {
		n, broken := io.CopyN(io.NewOffsetWriter(f, d.Received), in, min(downloadSyncBytes, d.Export.FileBytes-d.Received))
		if err := durable.SyncFile(f); err != nil {
			return errors.Join(err, d.discard())
		}
		d.Received += n
		if err := errors.Join(broken, writeJSON(d.disk, d.progressPath(), d.downloadProgress)); err != nil {
			return err
		}
	}
	return nil
}

func (d *download) verify() error {
	f, err := d.disk.FS.Open(d.filePath())
	if err != nil {
		return err
	}
	defer f.Close()
	h := sha256.New()
	if _, err := io.Copy(h, io.LimitReader(f, d.Export.FileBytes)); err != nil {
		return err
	}
	if hex.EncodeToString(h.Sum(nil)) != d.Export.Digest {
		return errors.New("the downloaded snapshot does not match its checksum")
	}
	return nil
}

// read passes the uncompressed snapshot to use.
func (d *download) read(use func(io.Reader) error) error {
	f, err := d.disk.FS.Open(d.filePath())
	if err != nil {
		return err
	}
	defer f.Close()
	z, err := zstd.NewReader(io.LimitReader(f, d.Export.FileBytes), zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(packedWindow))
	if err != nil {
		return fmt.Errorf("decompress a snapshot: %w", err)
	}
	defer z.Close()
	return use(z)
}
