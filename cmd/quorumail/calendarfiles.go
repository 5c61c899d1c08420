package main

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/ops/moving/collections"
)

func calendarImportCommand() *cobra.Command {
	return withCalendar(withJSON(&cobra.Command{Use: "import ADDRESS FILE", Short: "Import events and tasks from an .ics file", Args: cobra.ExactArgs(2),
		Long: `Import events and tasks from an iCalendar (.ics) file, or from standard input if
FILE is "-". No invitations are sent. Meetings that the account organizes book
their rooms.

An event that the calendar already has is updated, unless the calendar's version
is newer, so you can run the command again. If --calendar names a calendar that
does not exist, it is created.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return importFile(cmd, args, func(node *admin.Client, file []byte) (none admin.ImportedItems, err error) {
				r := admin.CalendarImportRequest{Address: args[0], Calendar: chosenCalendar(cmd), Replace: true}
				all, err := call[[]admin.Calendar](cmd, "calendar.list", admin.CalendarRequest{Address: args[0]})
				if err != nil {
					return none, err
				}
				if !slices.ContainsFunc(all, func(c admin.Calendar) bool { return isChosen(r.Calendar, c.ID, c.Name) }) {
					r.Calendar, r.Create = idForName(r.Calendar), &admin.CalendarProperties{Name: r.Calendar}
				}
				return collections.ImportCalendarFile(cmd.Context(), node, r, file)
			})
		}}))
}

func calendarExportCommand() *cobra.Command {
	return withCalendar(&cobra.Command{Use: "export ADDRESS", Short: "Write a calendar to standard output as an .ics file", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return download(cmd, "calendar.export", admin.CalendarRequest{Address: args[0], Calendar: chosenCalendar(cmd)})
		}})
}

func contactsCommand() *cobra.Command {
	c := &cobra.Command{Use: "contacts", Short: "Import and export the contacts of an account",
		Example: `  quorumail contacts import an@example.org old.vcf
  quorumail contacts import an@example.org customers.csv --book Customers
  quorumail contacts export an@example.org > an.vcf`}
	c.PersistentFlags().String("book", "", "name or ID of the address book (default: the personal address book)")
	c.AddCommand(
		withJSON(&cobra.Command{Use: "list ADDRESS", Short: "List the address books of an account", Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				return queryList(cmd, "contact.books", admin.AddressBookRequest{Address: args[0]}, "ID NAME CONTACTS", func(b admin.AddressBook) []string {
					return []string{plain(b.ID), plain(b.Name), strconv.Itoa(b.Contacts)}
				})
			}}),
		withJSON(&cobra.Command{Use: "import ADDRESS FILE", Short: "Import contacts from a .vcf or CSV file", Args: cobra.ExactArgs(2), RunE: importContacts,
			Long: `Import contacts from a vCard (.vcf) or CSV file, or from standard input if FILE
is "-". A contact that the account already has is updated, unless the account's
version is newer, so you can run the command again. If --book names an address
book that does not exist, it is created.`}),
		&cobra.Command{Use: "export ADDRESS", Short: "Write an address book to standard output as a .vcf file", Args: cobra.ExactArgs(1),
			RunE: func(cmd *cobra.Command, args []string) error {
				return download(cmd, "contact.export", admin.AddressBookRequest{Address: args[0], Book: cmd.Flag("book").Value.String()})
			}})
	return c
}

func importContacts(cmd *cobra.Command, args []string) error {
	return importFile(cmd, args, func(node *admin.Client, file []byte) (none admin.ImportedItems, err error) {
		r := admin.ContactImportRequest{Address: args[0], Book: cmd.Flag("book").Value.String()}
		all, err := call[[]admin.AddressBook](cmd, "contact.books", admin.AddressBookRequest{Address: args[0]})
		if err != nil {
			return none, err
		}
		if !slices.ContainsFunc(all, func(b admin.AddressBook) bool { return isChosen(r.Book, b.ID, b.Name) }) {
			r.Book, r.Create = idForName(r.Book), &admin.AddressBookProperties{Name: r.Book}
		}
		return collections.ImportContactFile(cmd.Context(), node, r, file)
	})
}

// isChosen reports whether the value of --calendar or --book may mean an existing collection.
func isChosen(flag, id, name string) bool {
	return flag == "" || flag == id || strings.EqualFold(flag, name)
}

// idForName returns an id for a new collection. The same name gives the same id, so that a repeated
// import finds the collection even if the user has renamed it.
func idForName(name string) string { return fmt.Sprintf("i%.8x", sha256.Sum256([]byte(name))) }

// importFile reads the FILE of "import ADDRESS FILE", and reports what run did with it.
func importFile(cmd *cobra.Command, args []string, run func(*admin.Client, []byte) (admin.ImportedItems, error)) error {
	file, err := readInput(cmd, args[1], collections.MaxFileBytes)
	if err != nil {
		return err
	} else if len(file) > collections.MaxFileBytes {
		return fmt.Errorf("%s is larger than %s: split it into several files", args[1], humanSize(collections.MaxFileBytes))
	}
	node, err := client(cmd)
	if err != nil {
		return err
	}
	defer node.Close()
	res, err := run(node, file)
	for _, warning := range res.Warnings {
		fmt.Fprintf(cmd.ErrOrStderr(), "warning: %s: %s\n", args[1], warning)
	}
	if err != nil {
		err = fmt.Errorf("import %s: %w", args[1], err)
	}
	return reportImported(cmd, args[0], res, err)
}

// reportImported prints what an import did before it ended with failure, which may be nil.
func reportImported(cmd *cobra.Command, address string, res admin.ImportedItems, failure error) error {
	if failure != nil && res.Created+res.Updated == 0 {
		return failure
	}
	say(cmd, "%s: %s", address, importedSum(res))
	return errors.Join(failure, showFields(cmd, res, nil), sayRefused(cmd, res.Refused))
}

func importedSum(res admin.ImportedItems) string {
	return fmt.Sprintf("%d created, %d updated, %d unchanged", res.Created, res.Updated, res.Unchanged)
}

// sayRefused lists refused events and contacts, and returns an error if there are any.
func sayRefused(cmd *cobra.Command, refused []admin.RefusedItem) error {
	const maxShown = 50
	for _, item := range refused[:min(len(refused), maxShown)] {
		say(cmd, "  %s: %s", plain(cmp.Or(item.Title, "(no title)")), plain(item.Reason))
	}
	if len(refused) > maxShown {
		say(cmd, "  and %d more, which --json lists", len(refused)-maxShown)
	}
	if len(refused) == 0 {
		return nil
	}
	return fmt.Errorf("%s failed; see the details above", plural(len(refused), "item", "items"))
}

// download copies the stream of an admin method to standard output.
func download(cmd *cobra.Command, method string, req any) error {
	node, err := client(cmd)
	if err != nil {
		return err
	}
	defer node.Close()
	stream, err := node.Stream(cmd.Context(), method, req)
	if err != nil {
		return err
	}
	defer stream.Close()
	if _, err := io.Copy(cmd.OutOrStdout(), stream); err != nil {
		return fmt.Errorf("the export is incomplete: %w", err)
	}
	return nil
}
