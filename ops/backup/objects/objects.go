package objects

import (
	"context"
	"errors"
	"io"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/quorumail/quorumail/store"
)

// ErrDenied means that a bucket accepts the credentials but forbids the request, because the key
// lacks a permission or the object is locked.
var ErrDenied = errors.New("access denied")

// Store is a place for objects.
type Store interface {
	// Put makes or replaces an object. store.ErrNoSpace.
	Put(ctx context.Context, name string, content *io.SectionReader) error
	// Get reads an object. store.ErrNotFound.
	Get(ctx context.Context, name string) (io.ReadCloser, error)
	// List gives the sizes of what is directly in dir, by whole names. dir is empty or ends with "/".
	List(ctx context.Context, dir string) (map[string]int64, error)
	// Delete removes an object if it is there.
	Delete(ctx context.Context, name string) error
}

// Bucket is a Store on an S3 server.
type Bucket interface {
	Store
	// GetRange reads length bytes of an object, with one request if nothing fails. It gives up much
	// sooner than Get, because a user may be waiting. An object that is missing, or ends before the
	// range does, is store.ErrNotFound.
	GetRange(ctx context.Context, name string, offset, length int64) (io.ReadCloser, error)
}

// OpenBucket is Open for a URL.
func OpenBucket(location, accessKey, secretKey string) (Bucket, error) {
	return openBucket(location, accessKey, secretKey, nil)
}

// IsURL tells a store's location from a folder's.
func IsURL(location string) bool { return strings.Contains(location, "://") }

// Open takes a folder, or a URL with its credentials. It touches neither yet. store.ErrInvalid.
func Open(location, accessKey, secretKey string) (Store, error) {
	return OpenWithControl(location, accessKey, secretKey, nil)
}

// Control can refuse an address of an S3 server, as in net.Dialer. It may be nil.
type Control func(network, address string, c syscall.RawConn) error

// OpenWithControl is Open with a check of every connection.
func OpenWithControl(location, accessKey, secretKey string, control Control) (Store, error) {
	if IsURL(location) {
		return openBucket(location, accessKey, secretKey, control)
	}
	if !filepath.IsAbs(location) {
		return nil, store.Errorf(store.ErrInvalid, "%q is neither an absolute path nor a URL", location)
	}
	return folder(location), nil
}
