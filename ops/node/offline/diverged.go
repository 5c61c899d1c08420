package offline

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/quorumail/quorumail/ops/health"
	"github.com/quorumail/quorumail/ops/merge"
	"github.com/quorumail/quorumail/store/durable"
	"github.com/quorumail/quorumail/store/state"
)

// divergedFile keeps a node from starting after it has found that the cluster lacks changes which it
// has applied. The node would serve other mail than the rest until it found that again.
const divergedFile = "diverged.json"

type divergence struct {
	Time  time.Time `json:"time"`
	Cause string    `json:"cause"`
}

// MarkDiverged durably takes a data directory out of service.
func MarkDiverged(dataDir string, cause error) error {
	return durable.WriteJSON(filepath.Join(dataDir, divergedFile), divergence{time.Now().UTC(), cause.Error()})
}

// CheckNotDiverged refuses a data directory that MarkDiverged has marked. name is that of its node.
func CheckNotDiverged(dataDir, name string) error {
	if _, err := os.Stat(filepath.Join(dataDir, divergedFile)); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	found := health.Diverged(name)
	return fmt.Errorf("%s: %s", found.Problem.EN, found.Remedy.EN)
}

// Fork implements merge.Diverged.
func (o *OldNode) Fork(ctx context.Context, cluster *state.View) (p merge.Promotion, err error) {
	err = o.withWholeLog(ctx, func(v *state.View) (err error) {
		p, err = merge.FindFork(v, cluster)
		return err
	})
	return p, err
}
