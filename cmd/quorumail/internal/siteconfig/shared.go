package siteconfig

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/config"
	"github.com/quorumail/quorumail/ops/directory"
	"github.com/quorumail/quorumail/store/state"
)

// A member of a shared mailbox is kept as "ADDRESS: RIGHTS" or "ADDRESS: RIGHTS, send-MODE".
const sendPrefix = ", send-"

func splitMember(member string) (who, access string) {
	i := strings.LastIndex(member, ": ")
	return member[:i], member[i+2:]
}

func normalizeMember(member string) (string, error) {
	who, access := splitMember(member)
	who, err := address(who)
	if err != nil {
		return "", err
	}
	words := config.List(strings.ToLower(access))
	if len(words) != 1 && (len(words) != 2 || words[1] != "send-as" && words[1] != "send-on-behalf") {
		return "", fmt.Errorf(`%q is not valid: use read, write or all, optionally followed by ", send-as" or ", send-on-behalf"`, access)
	}
	rights, err := directory.NormalizeRights(words[0])
	if err != nil {
		return "", err
	}
	// A mistyped word may consist of valid letters, and nobody reads a warning here. Letters in
	// another order than the standard one count only if they include the basic rights l and r.
	if rights != words[0] && !(strings.Contains(words[0], "l") && strings.Contains(words[0], "r")) {
		return "", fmt.Errorf(`%q is not valid: use read, write, all, or RFC 4314 letters in the order "lrswipkxtea"`, words[0])
	}
	words[0] = rights
	return who + ": " + strings.Join(words, ", "), nil
}

func (r *reader) readMembers(ctx context.Context) {
	if len(r.of(sharedMailboxes)) == 0 {
		return
	}
	byMailbox := map[*object][]admin.Share{}
	for _, s := range fetch[[]admin.Share](ctx, r, "share.list") {
		local, rest, _ := strings.Cut(s.Mailbox, "@")
		name, _, _ := strings.Cut(rest, "/")
		if o := r.find(accounts, local+"@"+name); o != nil && o.kind == sharedMailboxes && s.Who != "" {
			byMailbox[o] = append(byMailbox[o], s)
		}
	}
	for o, shares := range byMailbox {
		o.addMembers(shares)
	}
}

// addMembers finds the grantees that have the same rights in all shared folders. Exporting any other
// grantee as a member would widen their access.
func (o *object) addMembers(shares []admin.Share) {
	folders, byGrantee := map[string]bool{}, map[string][]admin.Share{}
	for _, s := range shares {
		folders[s.Mailbox], byGrantee[s.Who] = true, append(byGrantee[s.Who], s)
	}
	for _, who := range slices.Sorted(maps.Keys(byGrantee)) {
		own := byGrantee[who]
		inbox := slices.IndexFunc(own, func(s admin.Share) bool { return s.Mailbox == o.key+"/INBOX" })
		uneven := slices.ContainsFunc(own, func(s admin.Share) bool { return s.Denied != "" || s.Rights != own[0].Rights })
		if inbox < 0 || uneven || len(own) < max(minMemberFolders, len(folders)) || who == state.Anyone {
			o.folderMembers = append(o.folderMembers, who)
			continue
		}
		o.with("members", strings.TrimSuffix(who+": "+own[inbox].Rights+sendPrefix+own[inbox].Send, sendPrefix))
	}
}

// minMemberFolders tells membership from a few shared folders, because the API does not list the
// folders that nobody has rights in. A mailbox starts with this many.
const minMemberFolders = 6

func (p *planner) planSharedMailbox(c *Change, o, old *object) {
	naming := admin.ShareRequest{Mailbox: o.key, Name: o.text("shared_name")}
	if old == nil {
		p.call(c, createSharedMailboxes, "share.create", naming)
	} else {
		p.keepFolderRights(o, old)
		if c.compare(o, old); c.touches("shared_name") {
			p.call(c, createSharedMailboxes, "share.name", naming)
		}
	}
	p.updateAccount(c, o, old, p.accountRequest(c, o))
	p.planMembers(c, o, old)
}

// keepFolderRights prevents an outdated file from opening a folder that was closed to a member.
func (p *planner) keepFolderRights(o, old *object) {
	o.values["members"] = slices.DeleteFunc(o.list("members"), func(member string) bool {
		who, _ := splitMember(member)
		custom := slices.Contains(old.folderMembers, who)
		if custom {
			p.skip(o, fmt.Sprintf(`the rights of %s differ between folders; change them with "quorumail share member"`, who))
		}
		return custom
	})
	if len(old.folderMembers) > 0 {
		p.Notes = append(p.Notes, fmt.Sprintf("%s keeps the folder rights of %s", o, strings.Join(old.folderMembers, ", ")))
	}
}

func (p *planner) planMembers(c *Change, o, old *object) {
	listed := map[string]bool{}
	for _, member := range o.list("members") {
		who, access := splitMember(member)
		switch grantee := p.final.find(accounts, who); {
		case listed[who]:
			p.reject(o, member, "duplicate member %s", who)
		case p.isRemoved(accounts, who):
			p.reject(o, member, "--prune would remove its member %s", who)
		case slices.Contains(old.list("members"), member):
		case grantee == nil || grantee == o || grantee.kind == aliases:
			p.reject(o, member, "member %s is not another account or a group", who)
		default:
			rights, send, _ := strings.Cut(access, sendPrefix)
			p.call(c, saveReferences, "share.member", admin.ShareMemberRequest{Mailbox: o.key, Who: who, Rights: rights, Send: send})
		}
		listed[who] = true
	}
	for _, member := range old.list("members") {
		if who, _ := splitMember(member); !listed[who] {
			p.call(c, saveReferences, "share.remove", admin.ShareRequest{Mailbox: o.key, Who: who})
		}
	}
}

func (p *planner) checkSharedNames() {
	users := map[string]string{}
	for _, o := range append(p.site.of(sharedMailboxes), p.final.of(sharedMailboxes)...) {
		name := o.text("shared_name")
		if users[name] = cmp.Or(users[name], o.key); users[name] != o.key && name != "" {
			p.reject(o, "shared_name", "the name %q is in use by %s", name, users[name])
		}
	}
}
