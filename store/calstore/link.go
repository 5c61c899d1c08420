package calstore

import (
	"time"

	"github.com/quorumail/quorumail/store/record"
)

// Link is a secret URL that works without a login.
type Link struct {
	// Calendar is the id of the calendar that it shows. If it is empty, the link looks up the free
	// and busy times of everybody whom its account sees.
	Calendar string    `json:"calendar,omitempty"`
	Level    Level     `json:"level"` // FreeBusy or ReadOnly
	Created  time.Time `json:"created"`
}

// Links has the links of an account, by the SHA-256 of their token in hexadecimal. The token itself
// is not stored. Links end with the removal of their account.
var Links = record.Table[Link]{Kind: "calendar-link"}
