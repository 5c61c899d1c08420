package seaweed

import (
	"bytes"
	"context"
	"io"
	"slices"

	"github.com/minio/minio-go/v7"
)

// Objects returns the names of the objects below a prefix, newest first.
func (s *Store) Objects(ctx context.Context, prefix string) (names []string, err error) {
	all := slices.Collect(s.client.ListObjectsIter(ctx, Bucket, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}))
	slices.SortFunc(all, func(a, b minio.ObjectInfo) int { return b.LastModified.Compare(a.LastModified) })
	for _, o := range all {
		if o.Err != nil {
			return nil, o.Err
		}
		names = append(names, o.Key)
	}
	return names, ctx.Err()
}

// Put stores an object.
func (s *Store) Put(ctx context.Context, name string, content []byte) error {
	_, err := s.client.PutObject(ctx, Bucket, name, bytes.NewReader(content), int64(len(content)), minio.PutObjectOptions{})
	return err
}

// Delete removes an object, if it exists.
func (s *Store) Delete(ctx context.Context, name string) error {
	return s.client.RemoveObject(ctx, Bucket, name, minio.RemoveObjectOptions{})
}

// Alter flips bits throughout the first half of an object, if it exists. Its size stays the same.
func (s *Store) Alter(ctx context.Context, name string) error {
	content, err := s.get(ctx, name)
	if minio.ToErrorResponse(err).Code == minio.NoSuchKey {
		return nil
	}
	if err != nil {
		return err
	}
	for i := 0; i < len(content)/2; i += 100 {
		content[i] ^= 1
	}
	return s.Put(ctx, name, content)
}

func (s *Store) get(ctx context.Context, name string) ([]byte, error) {
	r, _, _, err := minio.Core{Client: s.client}.GetObject(ctx, Bucket, name, minio.GetObjectOptions{})
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return io.ReadAll(r)
}
