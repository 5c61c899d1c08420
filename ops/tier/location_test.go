package tier

import (
	"errors"
	"testing"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

func TestResolveLocation(t *testing.T) {
	for _, c := range []struct{ location, endpoint, region, want string }{
		{"s3://mail/tier", "https://s3.example.net", "", "https://s3.example.net/mail/tier"},
		{" S3://mail/tier/ ", "s3.example.net", "hn", "https://s3.example.net/mail/tier?region=hn"},
		{"s3://mail?endpoint=http://127.0.0.1:8333/&region=hn", "", "", "http://127.0.0.1:8333/mail?region=hn"},
		{"http://[::1]:8333/mail/a/b/", "", "", "http://[::1]:8333/mail/a/b"},
		{"s3://mail/tier", "", "", ""},
		{"s3://127.0.0.1:8333/mail", "https://s3.example.net", "", ""},
		{"s3://mail", "https://s3.example.net/mail", "", ""},
		{"s3://mail", "https://key:secret@s3.example.net", "", ""},
		{"https://key:secret@s3.example.net/mail", "", "", ""},
		{"https://s3.example.net/mail?secret=x", "", "", ""},
		{"https://s3.example.net/", "", "", ""},
		{"https://s3.example.net/mail", "https://other.example.net", "", ""},
		{"/srv/mail", "", "", ""},
	} {
		got, err := resolveLocation(admin.TierRequest{Location: c.location, Endpoint: c.endpoint, Region: c.region})
		if got != c.want || errors.Is(err, store.ErrInvalid) != (c.want == "") {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}
}

// A cluster cannot see that its prefix lies below the packs of another.
func TestT5ObjectsOfANestedTierAreNotTakenForPacks(t *testing.T) {
	const pack = packsDir + "0000000007-ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	for name, want := range map[string]bool{pack: true, packsDir + pack: false, packsDir + labelName: false, pack + "/" + pack: false} {
		if _, ours := epochOf(name); ours != want {
			t.Errorf("%s: %v", name, ours)
		}
	}
}
