package contacts

import (
	"context"
	"encoding/json"
	"errors"
	"maps"
	"slices"

	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/vcard"
	"github.com/quorumail/quorumail/store"
)

// FileModule has the methods ContactFile/parse and ContactFile/export. Neither stores anything.
func FileModule() jmapd.Module {
	return jmapd.Module{Capability: jmap.Own, Methods: map[string]jmapd.Method{
		"ContactFile/parse":  jmapd.Handle(parseFile),
		"ContactFile/export": jmapd.Handle(exportFile),
	}}
}

type parseArgs struct{ AccountID, BlobID string }

type parsedContact struct {
	Card   *vcard.Card `json:"card"`
	Groups []string    `json:"groups,omitempty"`
}

type parseResult struct {
	AccountID     string          `json:"accountId"`
	List          []parsedContact `json:"list"`
	OmittedPhotos int             `json:"omittedPhotos"`
	Warnings      []vcard.Warning `json:"warnings,omitempty"`
	Problem       *vcard.Problem  `json:"problem,omitempty"`
}

// parseMemory estimates what it takes to parse a file.
func parseMemory(fileBytes int64) int64 { return 3*fileBytes + min(100*fileBytes, 48<<20) }

func parseFile(ctx context.Context, c *jmapd.Call, args *parseArgs) (*parseResult, error) {
	res := &parseResult{AccountID: args.AccountID, List: []parsedContact{}}
	before := c.Memory().Held()
	raw, err := c.LoadBlob(ctx, args.BlobID, vcard.MaxBytes)
	if errors.Is(err, store.ErrTooLarge) {
		res.Problem = &vcard.Problem{Code: "tooLarge"}
		return res, nil
	}
	if errors.Is(err, store.ErrNotFound) {
		return nil, jmap.InvalidArguments("blob %.80q not found", args.BlobID)
	}
	parsing := c.Memory().Scratch()
	if err == nil {
		err = parsing.Need(parseMemory(int64(len(raw))))
	}
	if err != nil {
		return nil, err
	}
	file, err := vcard.Read(raw)
	if errors.As(err, &res.Problem) {
		return res, nil
	}
	// What the lease holds for the text and for parsing it is now free for the result.
	if err := c.Memory().Meter("the contacts of this file").Add(max(0, before+file.MemoryBytes()-c.Memory().Held())); err != nil {
		return nil, err
	}
	for _, card := range file.Cards {
		res.List = append(res.List, parsedContact{Card: card, Groups: card.Groups})
	}
	res.OmittedPhotos, res.Warnings = file.OmittedPhotos, file.Warnings
	return res, nil
}

type exportArgs struct {
	AccountID, Format string
	// Group, if set, is the id of the group whose members are exported.
	Group string
}

// maxExportBytes is the size of a file beyond which the large photos of CardDAV clients are left out.
// The file is one string in memory.
const maxExportBytes = 16 << 20

func exportFile(ctx context.Context, c *jmapd.Call, args *exportArgs) (jmap.Object, error) {
	var file []byte
	appendCard := vcard.AppendVCard
	if args.Format == "csv" {
		file, appendCard = []byte(vcard.CSVHeader), vcard.AppendCSV
	} else if args.Format != "vcard" {
		return nil, jmap.InvalidArguments(`format must be "vcard" or "csv"`)
	}
	groupsOf, selected, err := memberships(ctx, c, args.Group)
	if err != nil {
		return nil, err
	}
	output := c.Memory().Meter("the exported contacts")
	s, omittedPhotos := &sides{view: c.View(), account: c.Account}, 0
	err = cardType().Each(ctx, s.view, c.Account, func(stored jmap.Object) error {
		if stored["kind"] == "group" || args.Group != "" && !selected[text(stored["uid"])] {
			return nil
		}
		if args.Format == "vcard" {
			hadMedia := stored["media"] != nil
			if err := s.expand(stored, nil); err != nil {
				return err
			}
			if !hadMedia && stored["media"] != nil && len(file) > maxExportBytes {
				delete(stored, "media")
				omittedPhotos++
			}
		}
		card, before := toVCard(stored), len(file)
		card.Groups = slices.Clone(groupsOf[card.UID])
		for _, keyword := range slices.Sorted(maps.Keys(object(stored["keywords"]))) { // Android's groups
			if !slices.Contains(groupsOf[card.UID], keyword) {
				card.Groups = append(card.Groups, keyword)
			}
		}
		file = appendCard(file, card)
		return output.Add(4 * int64(len(file)-before)) // as bytes, as a string, and in JSON
	})
	return jmap.Object{"accountId": args.AccountID, "text": string(file), "omittedPhotos": omittedPhotos}, err
}

// memberships returns the names of the groups of each uid, and the members of one group.
func memberships(ctx context.Context, c *jmapd.Call, groupID string) (groupsOf map[string][]string, members map[string]bool, err error) {
	groupsOf = map[string][]string{}
	err = cardType().Each(ctx, c.View(), c.Account, func(stored jmap.Object) error {
		if stored["kind"] != "group" {
			return nil
		}
		group := toVCard(stored)
		name := group.FullName()
		for uid := range group.Members {
			groupsOf[uid] = append(groupsOf[uid], name)
		}
		if stored["id"] == groupID {
			members = group.Members
		}
		return c.Memory().Grow(int64(len(group.Members)) * int64(150+len(name)))
	})
	return groupsOf, members, err
}

// toVCard leaves out the values that another client has stored with an unexpected type.
func toVCard(stored jmap.Object) *vcard.Card {
	card := &vcard.Card{}
	raw, _ := json.Marshal(stored) // it came from JSON
	_ = json.Unmarshal(raw, card)
	return card
}
