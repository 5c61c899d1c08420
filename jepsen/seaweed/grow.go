package seaweed

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
)

// VolumeServer is a further machine of a store.
type VolumeServer struct{ dir string }

// AddVolumeServer starts a volume server, and has the master create volumes for the bucket on it.
// By itself, the master would do that only when the existing volumes are nearly full.
func (s *Store) AddVolumeServer(ctx context.Context) (VolumeServer, error) {
	dir := filepath.Join(s.dir, fmt.Sprint("volume", len(s.added)+1))
	added, err := newServer(s.weed, dir, []string{"volume", "-master=" + s.master, "-max=16"}, "port", "port.grpc")
	if err == nil {
		err = added.start()
	}
	if err != nil {
		return VolumeServer{}, err
	}
	s.added = append(s.added, added)
	url := fmt.Sprintf("http://%s/vol/grow?collection=%s&count=14&dataNode=%s", s.first.address("master.port"), Bucket, added.address("port"))
	return VolumeServer{dir}, added.await(ctx, func() error { return post(ctx, url) })
}

func post(ctx context.Context, url string) error {
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, nil)
	if err != nil {
		return err
	}
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		return fmt.Errorf("%s: %s: %s", url, res.Status, text)
	}
	return err
}

// StoredBytes returns the size of the bucket's volumes on the server.
func (v VolumeServer) StoredBytes() (sum int64, err error) {
	paths, err := filepath.Glob(filepath.Join(v.dir, Bucket+"_*.dat"))
	for _, path := range paths {
		info, err := os.Stat(path)
		if err != nil {
			return 0, err
		}
		sum += info.Size()
	}
	return sum, err
}
