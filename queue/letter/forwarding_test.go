package letter

import (
	"slices"
	"strings"
	"testing"

	"github.com/quorumail/quorumail/queue/dsn"
)

func TestForwardingNotificationIsShort(t *testing.T) {
	for _, language := range []dsn.Language{dsn.English, dsn.Vietnamese} {
		_, body := Forwarding(slices.Repeat([]string{"thief@far.test"}, 10_000))(language)
		if len(body) > 2000 || !strings.Contains(body, "thief@far.test") || !strings.Contains(body, " 9952 ") {
			t.Errorf("%d bytes: %.2000s", len(body), body)
		}
	}
}
