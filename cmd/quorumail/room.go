package main

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/quorumail/quorumail/ops/admin"
)

func roomCommand() *cobra.Command {
	c := &cobra.Command{Use: "room", Short: "Manage rooms and equipment that meetings can book",
		Long: `Manage rooms and equipment. Users book a room by inviting its address to a
meeting. The room declines if it is taken. Otherwise it accepts automatically,
or waits for a manager if it needs approval.

A room is an account without a login. Its managers see its calendar next to
their own, and can change the bookings.`,
		Example: `  quorumail room add lotus@example.org "Lotus" --capacity 12 --location "Floor 3"
  quorumail room add car@example.org "Company car" --equipment --approval --managers an@example.org
  quorumail room set lotus@example.org --allow-external
  quorumail room list`}
	set := roomFlags(&cobra.Command{Use: "set ADDRESS", Short: "Change a room or a piece of equipment", Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			r := roomRequest(cmd, args[0], givenText(cmd, "name"))
			if r == (admin.RoomRequest{Address: args[0]}) {
				return usageError{fmt.Errorf("nothing to change: see %s --help", cmd.CommandPath())}
			}
			return change(cmd, "room.set", r, "%s: changed", args[0])
		}})
	set.Flags().String("name", "", "name that users see")
	c.AddCommand(set,
		roomFlags(&cobra.Command{Use: "add ADDRESS NAME", Short: "Create a room or a piece of equipment", Args: cobra.ExactArgs(2),
			RunE: func(cmd *cobra.Command, args []string) error {
				return change(cmd, "room.add", roomRequest(cmd, args[0], &args[1]), "%s: created", args[0])
			}}),
		withJSON(&cobra.Command{Use: "list", Short: "List rooms and equipment", Args: cobra.NoArgs,
			RunE: func(cmd *cobra.Command, _ []string) error {
				return queryList(cmd, "room.list", admin.Empty{}, "ADDRESS NAME TYPE CAPACITY LOCATION ACCEPTS EXTERNAL BOOKINGS MANAGERS", roomRow)
			}}),
		withYes(&cobra.Command{Use: "remove ADDRESS", Short: "Remove a room or a piece of equipment, with its bookings", Args: cobra.ExactArgs(1), RunE: removeRoom}))
	return c
}

func roomFlags(c *cobra.Command) *cobra.Command {
	f := c.Flags()
	f.Bool("equipment", false, "it is a piece of equipment, such as a car or a projector")
	f.Int("capacity", 0, "number of people that fit in the room")
	f.String("location", "", "building or floor")
	f.Bool("approval", false, "a manager must approve each booking")
	f.StringSlice("managers", nil, "accounts that approve and change bookings; replaces the current list")
	f.Bool("allow-external", false, "accept bookings from people outside the room's directory")
	return c
}

// givenValue returns the value of a flag, or nil if the flag was not given.
func givenValue[T any](cmd *cobra.Command, flag string, get func(string) (T, error)) *T {
	if value, err := get(flag); err == nil && cmd.Flags().Changed(flag) {
		return &value
	}
	return nil
}

func roomRequest(cmd *cobra.Command, address string, name *string) admin.RoomRequest {
	f := cmd.Flags()
	return admin.RoomRequest{Address: address, Name: name, Location: givenText(cmd, "location"), Capacity: givenValue(cmd, "capacity", f.GetInt),
		Equipment: givenValue(cmd, "equipment", f.GetBool), NeedsApproval: givenValue(cmd, "approval", f.GetBool),
		Managers: givenValue(cmd, "managers", f.GetStringSlice), AllowExternal: givenValue(cmd, "allow-external", f.GetBool)}
}

func roomRow(r admin.Room) []string {
	kind, capacity, accepts, external := "room", "", "automatically", "no"
	if r.Equipment {
		kind = "equipment"
	}
	if r.Capacity > 0 {
		capacity = strconv.Itoa(r.Capacity)
	}
	if r.NeedsApproval {
		accepts = "after approval"
	}
	if r.AllowExternal {
		external = "yes"
	}
	return []string{r.Address, r.Name, kind, capacity, r.Location, accepts, external, strconv.Itoa(r.Bookings), strings.Join(r.Managers, ", ")}
}

func removeRoom(cmd *cobra.Command, args []string) error {
	rooms, err := call[[]admin.Room](cmd, "room.list", admin.Empty{})
	if err != nil {
		return err
	}
	what := "This removes " + args[0]
	if i := slices.IndexFunc(rooms, func(r admin.Room) bool { return strings.EqualFold(r.Address, args[0]) }); i >= 0 && rooms[i].Bookings > 0 {
		what += " and " + plural(rooms[i].Bookings, "upcoming booking", "upcoming bookings") + ", without notifying the organizers"
	}
	if err := confirm(cmd, what); err != nil {
		return err
	}
	return change(cmd, "room.remove", admin.RoomRequest{Address: args[0]}, "%s: removed", args[0])
}
