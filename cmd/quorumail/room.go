package main

import (
	"slices"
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
	c.AddCommand(withYes(&cobra.Command{Use: "remove ADDRESS", Short: "Remove a room or a piece of equipment, with its bookings", Args: cobra.ExactArgs(1), RunE: removeRoom}))
	return c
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
