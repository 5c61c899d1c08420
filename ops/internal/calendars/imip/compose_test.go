package imip

import (
	"fmt"
	"testing"

	"github.com/quorumail/quorumail/internal/compose/composetest"
	"github.com/quorumail/quorumail/internal/plaintext"
)

func TestInvitationsAreValid(t *testing.T) {
	s := newSite(t)
	var all []string
	for i, text := range composetest.Texts() {
		s.put(an, fmt.Sprint(i), "SUMMARY:"+plaintext.ReplaceControls(text, ' '), "DTSTART;VALUE=DATE:20900701", "ORGANIZER:mailto:"+an, "ATTENDEE:mailto:"+guest)
		all = append(all, s.expectFlush("guest")[0].text)
	}
	composetest.Check(t, all...)
}
