package imapd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/protocol/imap"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/storepb"
)

// Annotations of mailboxes and of the server (RFC 5464). A mailbox has those below /shared for all who may read it, and its owner's below /private. Of the
// server each account has its own below /private; below /shared is what the server says of itself.

const (
	privateEntries = "/private/"
	sharedEntries  = "/shared/"
)

// entryName checks a name and brings it into the one form that is kept (RFC 5464 §3.2: names are compared without regard to case).
func entryName(name string) (string, error) {
	name = strings.ToLower(name)
	if !strings.HasPrefix(name, privateEntries) && !strings.HasPrefix(name, sharedEntries) || strings.Contains(name, "//") || strings.HasSuffix(name, "/") ||
		len(name) > store.MaxAnnotationNameBytes || strings.ContainsFunc(name, func(r rune) bool { return r < ' ' || r > '~' || r == '*' || r == '%' }) {
		return "", bad("Invalid entry name")
	}
	return name, nil
}

// annotated finds the mailbox that annotations are about, "" for the server. need is for another account's mailbox.
func (s *session) annotated(ctx context.Context, mailbox string, need store.Rights) (*place, error) {
	if err := s.barrier(ctx); err != nil {
		return nil, err
	}
	if mailbox == "" {
		return &place{owner: s.account(), rights: store.AllRights}, nil
	}
	return s.mailboxHere(mailbox, need)
}

// getMetadata: RFC 5464 §4.2. What is not there is left out.
func (s *session) getMetadata(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.GetMetadataArgs)
	for i, name := range args.Entries {
		var err error
		if args.Entries[i], err = queriedEntryName(name); err != nil {
			return answer{}, err
		}
	}
	boxes, err := s.queriedMailboxes(ctx, args.Mailbox)
	if err != nil {
		return answer{}, err
	}
	longest := 0
	for _, n := range boxes {
		list, err := s.annotations(s.placeIn(n))
		if err != nil {
			return answer{}, err
		}
		longest = max(longest, s.writeAnnotations(n.name, list, args))
	}
	if longest > 0 { // RFC 5464 §4.2.1
		return answer{code: imap.Code(fmt.Sprintf("METADATA LONGENTRIES %d", longest))}, nil
	}
	return answer{}, nil
}

// queriedEntryName is entryName for GETMETADATA, which may also name the two roots of the hierarchy.
func queriedEntryName(name string) (string, error) {
	if root := strings.ToLower(name); root+"/" == privateEntries || root+"/" == sharedEntries {
		return root, nil
	}
	return entryName(name)
}

// queriedMailboxes returns the mailbox that GETMETADATA names. If there is none, a name with
// wildcards is a LIST pattern. RFC 5464 has no patterns, but Dovecot accepts them, and
// SnappyMail asks for "*".
func (s *session) queriedMailboxes(ctx context.Context, name string) (boxes []*node, err error) {
	const need = store.RightLookup | store.RightRead
	p, err := s.annotated(ctx, name, need)
	if !errors.Is(err, store.ErrNotFound) || !strings.ContainsAny(name, "*%") {
		return []*node{{name: name, place: p}}, err
	}
	err = s.view(func(v View) error {
		t, err := s.tree(v)
		if err == nil {
			boxes = slices.DeleteFunc(t.nodes, func(n *node) bool {
				return n.mailbox == nil || !s.placeIn(n).rights.Has(need) || !matchesOne(name, n.name)
			})
		}
		return err
	})
	return boxes, err
}

// writeAnnotations writes the annotations that were asked for, and returns the length of the longest
// value that MAXSIZE left out.
func (s *session) writeAnnotations(mailbox string, list []store.Annotation, args *imap.GetMetadataArgs) (longest int) {
	var found [][2]string
	for _, a := range list {
		switch {
		case !asksEntry(args, a.Name):
		case args.HasMaxSize && len(a.Value) > int(args.MaxSize):
			longest = max(longest, len(a.Value))
		default:
			found = append(found, [2]string{a.Name, string(a.Value)})
		}
	}
	if len(found) > 0 {
		s.w.Metadata(mailbox, found)
	}
	return longest
}

// annotations are those that the client may see.
func (s *session) annotations(p *place) (list []store.Annotation, err error) {
	err = s.view(func(v View) error {
		all, err := v.Metadata(p.owner, p.id())
		for _, a := range all {
			if p.owner == s.account() || strings.HasPrefix(a.Name, sharedEntries) {
				list = append(list, a)
			}
		}
		return err
	})
	if p.mailbox == nil { // RFC 5464 §6.2.1.2: how to reach who runs the server
		domain := s.user.Address[strings.LastIndexByte(s.user.Address, '@'):]
		list = append(list, store.Annotation{Name: "/shared/admin", Value: []byte("mailto:postmaster" + domain)})
	}
	return list, err
}

// asksEntry: RFC 5464 §4.2.2.
func asksEntry(args *imap.GetMetadataArgs, name string) bool {
	for _, asked := range args.Entries {
		below, is := strings.CutPrefix(name, asked)
		if is && (below == "" || below[0] == '/' && (args.Depth < 0 || args.Depth == 1 && !strings.Contains(below[1:], "/"))) {
			return true
		}
	}
	return false
}

// setMetadata: RFC 5464 §4.3. All entries are changed, or none.
func (s *session) setMetadata(ctx context.Context, cmd *imap.Command) (answer, error) {
	args := cmd.Args.(*imap.SetMetadataArgs)
	op := &storepb.SetMetadata{}
	private := false
	for _, v := range args.Values {
		name, err := entryName(v.Entry)
		if err != nil {
			return answer{}, err
		}
		if len(v.Value) > store.MaxAnnotationBytes {
			return answer{}, no(imap.Code(fmt.Sprintf("METADATA MAXSIZE %d", store.MaxAnnotationBytes)), "Value too long")
		}
		private = private || strings.HasPrefix(name, privateEntries)
		if args.Mailbox == "" && !strings.HasPrefix(name, privateEntries) {
			return answer{}, no(imap.CodeNoPerm, "Server annotations are read-only")
		}
		op.Annotations = append(op.Annotations, &storepb.Annotation{Name: name, Value: []byte(v.Value), Remove: v.Remove})
	}
	// RFC 5464 §3.3: shared annotations of a mailbox take the right to change its messages' flags or more; those of a guest have no room there.
	p, err := s.annotated(ctx, args.Mailbox, store.RightLookup|store.RightRead|store.RightWrite)
	if err != nil {
		return answer{}, err
	}
	if private && p.owner != s.account() {
		return answer{}, no("METADATA NOPRIVATE", "Only the owner of a mailbox can set private annotations")
	}
	op.Account, op.Mailbox = uint64(p.owner), uint64(p.id())
	_, err = s.propose(ctx, "set annotations", func(c *storepb.Command) { c.Op = &storepb.Command_SetMetadata{SetMetadata: op} })
	if err == nil {
		s.notify.knows(p.id(), op.Annotations)
	}
	if errors.Is(err, store.ErrTooLarge) {
		return answer{}, no("METADATA TOOMANY", fmt.Sprintf("At most %d annotations are allowed", store.MaxAnnotations))
	}
	return answer{}, err
}
