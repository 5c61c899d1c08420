package config

// The values of CalendarAddInvitations.
const (
	InvitationsAuthenticated = "authenticated"
	InvitationsKnown         = "known"
	InvitationsNever         = "never"
)

// CalendarAddInvitations says whose invitations by mail are added to a calendar before the user answers.
var CalendarAddInvitations = choiceSetting("calendar.add_invitations", InvitationsAuthenticated, []string{InvitationsAuthenticated, InvitationsKnown, InvitationsNever},
	"Whose invitations by mail are added to the calendar before the user answers: those of all authenticated senders, "+
		"only those of known senders (in the organisation, or the user has written to them), or never. Updates, cancellations and replies are always applied.")
