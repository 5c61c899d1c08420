package repository

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/quorumail/quorumail/ops/backup/objects"
)

// The label and the snapshot records are the only objects that change. Some stores forbid
// overwriting. There, a change is stored as a new object NAME.rN, and the highest revision N counts.
const revisionMark = ".r"

func revisionName(name string, revision int) string {
	if revision == 0 {
		return name
	}
	return fmt.Sprint(name, revisionMark, revision)
}

// splitRevision is the inverse of revisionName.
func splitRevision(stored string) (name string, revision int) {
	if i := strings.LastIndex(stored, revisionMark); i >= 0 {
		if n, err := strconv.Atoi(stored[i+len(revisionMark):]); err == nil && n > 0 && revisionName(stored[:i], n) == stored {
			return stored[:i], n
		}
	}
	return stored, 0
}

// latestRevisions returns the highest revision of each name in a listing.
func latestRevisions(listing map[string]int64) map[string]int {
	latest := map[string]int{}
	for stored := range listing {
		name, revision := splitRevision(stored)
		latest[name] = max(latest[name], revision)
	}
	return latest
}

// revise overwrites the current revision of an object or, if that is denied, adds the next one.
func (r *Repository) revise(ctx context.Context, name string, revision *int, v any) error {
	err := r.putJSON(ctx, revisionName(name, *revision), v)
	if errors.Is(err, objects.ErrDenied) && r.putJSON(ctx, revisionName(name, *revision+1), v) == nil {
		*revision++
		return nil
	}
	return err
}
