package ldapsource

import (
	"context"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/ops/directory/ldapclient"
	"github.com/quorumail/quorumail/ops/internal/people/profile"
	"github.com/quorumail/quorumail/store"
	storerecord "github.com/quorumail/quorumail/store/record"
)

// profilesPerCommand keeps a command below a megabyte.
const profilesPerCommand = 200

// saveProfiles stores the directory fields that have changed. Users whom the listing lacks keep theirs.
func (s *Service) saveProfiles(ctx context.Context, directory string, listing ldapclient.Listing) error {
	changes, err := s.profileChanges(directory, listing)
	if err != nil {
		return err
	}
	for batch := range slices.Chunk(changes, profilesPerCommand) {
		// An account may have been removed meanwhile. The next sync saves the others of its batch.
		if err := s.commit(ctx, batch...); store.IgnoreNotFound(err) != nil {
			return err
		}
	}
	return nil
}

func (s *Service) profileChanges(directory string, listing ldapclient.Listing) (changes []storerecord.Change, _ error) {
	accounts, _, err := s.takenFrom(directory)
	if err != nil {
		return nil, err
	}
	v := s.cfg.Store.View()
	defer v.Close()
	if cluster, err := v.Cluster(); err != nil || cluster.Version < store.FormatCompliance {
		return nil, err
	}
	listed := map[string]map[string]string{}
	for _, p := range listing.People {
		listed[p.ID] = p.Profile
	}
	for _, a := range accounts {
		row, err := profile.Synced.Get(v, store.AccountID(a.Id), "")
		if err != nil {
			return nil, err
		}
		if fields, ok := listed[a.Source.Entry]; ok && !maps.Equal(fields, row.Value) {
			changes = append(changes, profile.Synced.Put(row.Account, "", fields))
		}
	}
	return changes, nil
}
