package admin

// Room is a room or a piece of equipment that meetings can book.
type Room struct {
	Address       string   `json:"address"`
	Name          string   `json:"name"`
	Equipment     bool     `json:"equipment"`
	Capacity      int      `json:"capacity"` // in people; 0: unknown
	Location      string   `json:"location"`
	NeedsApproval bool     `json:"needs_approval"` // a manager answers requests for a free time
	Managers      []string `json:"managers"`       // they can see and change its bookings
	AllowExternal bool     `json:"allow_external"` // people who do not see it in the directory can book it
	Bookings      int      `json:"bookings"`       // meetings that are not over; a series counts once
}

// RoomRequest is the request of "room.add", "room.set" and "room.remove". A nil field is left as it is.
type RoomRequest struct {
	Address       string    `json:"address"`
	Name          *string   `json:"name,omitempty"`
	Equipment     *bool     `json:"equipment,omitempty"`
	Capacity      *int      `json:"capacity,omitempty"`
	Location      *string   `json:"location,omitempty"`
	NeedsApproval *bool     `json:"needs_approval,omitempty"`
	Managers      *[]string `json:"managers,omitempty"`
	AllowExternal *bool     `json:"allow_external,omitempty"`
}
