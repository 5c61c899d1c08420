package brand

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
	"github.com/quorumail/quorumail/store/record"
	"github.com/quorumail/quorumail/store/state"
)

// Before answers GET /brand with an admin.Brand, and passes other requests to next. The brand is that
// of the parameter "domain", or else of the host name. It is public, because the login form shows it.
func Before(s record.Viewer, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/brand" || r.Method != http.MethodGet {
			next.ServeHTTP(w, r)
			return
		}
		v := s.View()
		found, err := find(v, admin.DomainOf(cmp.Or(r.URL.Query().Get("domain"), (&url.URL{Host: r.Host}).Hostname())))
		v.Close()
		if err != nil {
			http.Error(w, "cannot read the logo", http.StatusInternalServerError)
			return
		}
		body, _ := json.Marshal(found) // a string and bytes always encode
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Cache-Control", "no-cache")
		w.Header().Set("ETag", fmt.Sprintf(`"%.16x"`, sha256.Sum256(body)))
		http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
	})
}

// find returns the brand of the closest hosted domain that is name or above it. An alias domain
// without a brand has that of its primary domain.
func find(v *state.View, name string) (admin.Brand, error) {
	for ; name != ""; _, name, _ = strings.Cut(name, ".") {
		d, err := v.Domain(name)
		if errors.Is(err, store.ErrNotFound) {
			continue
		} else if err != nil {
			return admin.Brand{}, err
		}
		row, err := rowOf(v, d)
		if err == nil && row.Value.Name == "" && row.Value.Logo == nil {
			return find(v, d.AliasOf)
		}
		return row.Value.Brand, err
	}
	return admin.Brand{}, nil
}
