package offline

import (
	"math"
	"slices"

	"github.com/quorumail/quorumail/protocol/mime"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/state"
	"github.com/quorumail/quorumail/store/storepb"
)

// Deferred filtering and Sieve can replace an accepted message with a copy that has other header
// fields. If only the command reached the replica, the mail is older than the recovery point and
// must not be lost (R1). The promotion then uses the version that was accepted.

// messageVersion is what all versions of one accepted message have in common.
type messageVersion struct {
	queueID   string
	textBytes int64
}

func versionOf(v *state.View, id store.EmailID) (version messageVersion, ok bool, err error) {
	e, err := v.Email(id)
	if err != nil || e.QueueId == "" {
		return version, false, err
	}
	s, bad := mime.UnmarshalSummary(e.Summary)
	if bad != nil {
		return version, false, nil
	}
	return messageVersion{e.QueueId, s.RawBytes - s.HeaderBytes}, true, nil
}

// earlierVersions maps emails without a body to an earlier version that has one, if there is any.
// bodiless is sorted.
func earlierVersions(v *state.View, bodiless []store.EmailID) (map[store.EmailID]store.EmailID, error) {
	if len(bodiless) == 0 {
		return nil, nil
	}
	// A replaced email has lost its last reference, or is still queued for other recipients.
	candidates, err := v.Tombstones(math.MaxUint64, math.MaxInt)
	if err != nil {
		return nil, err
	}
	if err := v.QueueMessages(func(m *storepb.QueueMessage) { candidates = append(candidates, store.EmailID(m.Email)) }); err != nil {
		return nil, err
	}
	first := map[messageVersion]store.EmailID{}
	for _, id := range candidates {
		version, ok, err := versionOf(v, id)
		if err != nil {
			return nil, err
		}
		if _, lacks := slices.BinarySearch(bodiless, id); ok && !lacks && (first[version] == 0 || id < first[version]) {
			first[version] = id
		}
	}
	earlier := map[store.EmailID]store.EmailID{}
	for _, id := range bodiless {
		version, ok, err := versionOf(v, id)
		if err != nil {
			return nil, err
		}
		if found := first[version]; ok && found != 0 && found < id {
			earlier[id] = found
		}
	}
	return earlier, nil
}

// withoutEarlier returns the emails that are really lost.
func withoutEarlier(bodiless []store.EmailID, earlier map[store.EmailID]store.EmailID) []store.EmailID {
	return slices.DeleteFunc(slices.Clone(bodiless), func(id store.EmailID) bool { return earlier[id] != 0 })
}
