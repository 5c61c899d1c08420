package colleagues

import (
	"testing"
	"time"

	"github.com/quorumail/quorumail/protocol/calendar/calservice"
	"github.com/quorumail/quorumail/protocol/jmap/calendars"
)

func TestPrincipalsAreWhatTheUserMaySee(t *testing.T) {
	r := newSite(t)
	book := NewBook(r.Store, func(string) bool { return false })
	service := calservice.New(calservice.Config{Store: r.Store, Now: time.Now})
	c := r.Serve(calendars.Modules(calendars.Config{Service: service, Directory: book.Principals()})...).Client("mai@songhong.vn")
	for filter, want := range map[string]string{
		`null`:              `["Đỗ Ánh", "mai@songhong.vn", "Nguyễn Văn An", "Phòng Kế toán", "songhong.vn"]`,
		`{"text": "an"}`:    `["Nguyễn Văn An", "Đỗ Ánh"]`,
		`{"type": "group"}`: `["Phòng Kế toán"]`,
	} {
		ids := c.Call("Principal/query", `{"filter": `+filter+`}`).At("ids")
		c.Call("Principal/get", `{"ids": $1}`, ids).Is("list/*/name", want)
	}
}
