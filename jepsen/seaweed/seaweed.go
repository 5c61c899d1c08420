package seaweed

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
)

// Bucket is the bucket that a Store has from the start, and AccessKey names the only identity.
const (
	Bucket    = "mail"
	AccessKey = "quorumail"
)

// Find returns the path of the program "weed": in PATH, or where .ci/tools installs it.
func Find() (string, error) {
	if path, err := exec.LookPath("weed"); err == nil {
		return path, nil
	}
	if cache, err := os.UserCacheDir(); err == nil {
		if path, err := exec.LookPath(filepath.Join(cache, "quorumail", "seaweedfs", "bin", "weed")); err == nil {
			return path, nil
		}
	}
	if _, err := exec.LookPath("micromamba"); err == nil {
		return "", errors.New(`SeaweedFS is not installed: run ".ci/tools seaweedfs"`)
	}
	return "", errors.New("SeaweedFS is not installed: put weed into PATH, or install micromamba")
}

// Store is a master, a volume server, a filer and an S3 gateway in one process, and any further
// volume servers. One goroutine at a time may start and stop them.
type Store struct {
	Endpoint  string // http://127.0.0.1:PORT
	SecretKey string

	weed, dir string
	master    string // host:port.grpcPort
	client    *minio.Client
	first     *server
	added     []*server
}

// Start starts a store with its files in dir, and returns when the bucket accepts objects. That takes
// over 15 s, in which the master is idle and waits for volume servers.
func Start(ctx context.Context, dir string) (*Store, error) {
	weed, err := Find()
	if err != nil {
		return nil, err
	}
	s := &Store{SecretKey: rand.Text(), weed: weed, dir: dir}
	if err := s.configure(); err != nil {
		return nil, fmt.Errorf("configure SeaweedFS: %w", err)
	}
	if err := s.Resume(ctx); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

const identities = `{"identities": [{"name": "quorumail", "credentials": [{"accessKey": %q, "secretKey": %q}], "actions": ["Admin", "Read", "Write", "List"]}]}`

func (s *Store) configure() (err error) {
	s.first, err = newServer(s.weed, filepath.Join(s.dir, "first"), []string{"server", "-master.telemetry=false", "-master.volumeSizeLimitMB=1024", "-volume.max=16",
		"-s3", "-s3.config=s3.json", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock", "-filer.localSocket=filer.sock"},
		"master.port", "master.port.grpc", "volume.port", "volume.port.grpc", "filer.port", "filer.port.grpc", "s3.port", "s3.port.grpc")
	if err != nil {
		return err
	}
	s.master = fmt.Sprintf("%s.%d", s.first.address("master.port"), s.first.ports["master.port.grpc"])
	s.Endpoint = "http://" + s.first.address("s3.port")
	s.client, err = minio.New(s.first.address("s3.port"), &minio.Options{Creds: credentials.NewStaticV4(AccessKey, s.SecretKey, ""), Region: "us-east-1", MaxRetries: 1})
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(s.first.dir, "s3.json"), fmt.Appendf(nil, identities, AccessKey, s.SecretKey), 0o600)
}

// Stop kills the first process, and with it the S3 gateway.
func (s *Store) Stop() { s.first.kill() }

// Signal sends a signal to the first process, such as SIGSTOP to make the store hang.
func (s *Store) Signal(sig os.Signal) error { return s.first.process.Signal(sig) }

// Resume starts the first process, and returns when objects can be written and read.
func (s *Store) Resume(ctx context.Context) error {
	if err := s.first.start(); err != nil {
		return err
	}
	return s.first.await(ctx, func() error { return s.tryBucket(ctx) })
}

func (s *Store) tryBucket(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second) // the gateway's own retries pause for longer
	defer cancel()
	exists, err := s.client.BucketExists(ctx, Bucket)
	if err == nil && !exists {
		err = s.client.MakeBucket(ctx, Bucket, minio.MakeBucketOptions{})
	}
	const name = "ready"
	for i := 0; i < 2 && err == nil; i++ { // a new master accepts one upload before it begins to wait
		err = s.Put(ctx, name, []byte(name))
	}
	if err == nil {
		_, err = s.get(ctx, name)
	}
	return err
}

// Close kills all servers. Their files stay in the directory.
func (s *Store) Close() {
	for _, server := range append(s.added, s.first) {
		server.close()
	}
}
