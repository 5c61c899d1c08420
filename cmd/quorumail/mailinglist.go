package main

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/internal/resource"
	"github.com/quorumail/quorumail/ops/admin"
)

func mailingListCommand() *cobra.Command {
	c := &cobra.Command{Use: "mailing-list", Short: "Manage mailing lists",
		Long: `Manage mailing lists. A list is a group with rules about who may post. Its
owners moderate posts and manage members in the webmail. Members can leave,
and addresses that keep bouncing are disabled.`,
		Example: `  quorumail mailing-list add team@example.org an@example.org binh@example.org --owners an@example.org
  quorumail mailing-list add news@example.org --members-file readers.txt --posters senders --senders an@example.org
  quorumail mailing-list set team@example.org --moderation others --archive
  quorumail mailing-list members team@example.org --add chi@example.org`}
	r := resourceNamed("mailing-list")
	add := r.command(r.Add, addMailingList)
	add.Use, add.Args = "add ADDRESS [MEMBER...]", cobra.MinimumNArgs(1)
	add.Flags().String("members-file", "", "file of members: addresses with or without names, CSV or .xlsx; - for standard input")
	members := withJSON(&cobra.Command{Use: "members ADDRESS", Short: "List, add or remove members, or resume their delivery",
		Args: cobra.ExactArgs(1), RunE: mailingListMembers})
	members.Flags().StringSlice("add", nil, "addresses to add")
	members.Flags().String("add-file", "", "file of members to add: addresses with or without names, CSV or .xlsx; - for standard input")
	members.Flags().StringSlice("remove", nil, "addresses to remove")
	members.Flags().StringSlice("resume", nil, "members who have left or were disabled, and should get posts again")
	takeAddresses(members.Flags(), "add", "remove", "resume")
	c.AddCommand(add, members,
		withJSON(&cobra.Command{Use: "show ADDRESS", Short: "Show the settings of a mailing list", Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				return queryFields(cmd, "mailing-list.show", admin.MailingListRequest{Address: args[0]}, mailingListFacts)
			}}))
	return c
}

func addMailingList(cmd *cobra.Command, args []string, r resource.Values) error {
	listed, err := addressesInFile(cmd, "members-file")
	if err != nil {
		return err
	}
	r["members"] = append(listed, addressArgs(args[1:])...)
	return change(cmd, "mailing-list.add", r, "%s: created", args[0])
}

func mailingListMembers(cmd *cobra.Command, args []string) error {
	listed, err := addressesInFile(cmd, "add-file")
	if err != nil {
		return err
	}
	given := func(flag string) []string {
		addresses, _ := cmd.Flags().GetStringSlice(flag) // the flag is declared
		return addresses
	}
	r := admin.MailingListMembersRequest{Address: args[0], Add: append(listed, given("add")...), Remove: given("remove"), Resume: given("resume")}
	if len(r.Add)+len(r.Remove)+len(r.Resume) > 0 {
		return query(cmd, "mailing-list.members", r, func(cmd *cobra.Command, l admin.MailingList) error {
			say(cmd, "%s: %s", l.Address, plural(l.DirectMembers, "member", "members"))
			return nil
		})
	}
	l, err := call[admin.MailingList](cmd, "mailing-list.show", admin.MailingListRequest{Address: args[0]})
	if err != nil {
		return err
	}
	return show(cmd, l.Members, "ADDRESS STATUS MEMBERSHIP BOUNCES", rowsOf(l.Members, func(m admin.MailingListMember) []string {
		membership := "through a group"
		if m.Direct {
			membership = "direct"
		}
		return []string{m.Address, m.Status, membership, strconv.Itoa(m.Bounces)}
	}))
}

func mailingListFacts(l admin.MailingList) [][]string {
	count := map[string]int{}
	for _, m := range l.Members {
		count[m.Status]++
	}
	return [][]string{{"address", l.Address}, {"name", l.Name}, {"posters", l.Posters}, {"named senders", strings.Join(l.Senders, ", ")},
		{"moderation", l.Moderation}, {"owners", strings.Join(l.Owners, ", ")}, {"owners add external", strconv.FormatBool(l.OwnersAddExternal)},
		{"bounce limit", strconv.Itoa(l.BounceLimit)}, {"archive", l.Archive},
		{"members", fmt.Sprintf("%d subscribed, %d unsubscribed, %d disabled", count["subscribed"], count["unsubscribed"], count["disabled"])}}
}
