package setup

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/url"
	"time"

	"github.com/quorumail/quorumail/protocol/autoconfig"
	"github.com/quorumail/quorumail/store"
)

const (
	linkTime     = 10 * time.Minute
	sealName     = "setup link"
	maxHostBytes = 260 // a name and a port
)

// Phone is the ways to get an account into a device. The codes are pictures in data: URLs.
type Phone struct {
	Link            string `json:"link"` // to the page with the password and the profile
	LinkSeconds     int    `json:"linkSeconds"`
	LinkCode        string `json:"linkCode"`
	ThunderbirdCode string `json:"thunderbirdCode"` // holds the password itself
}

// grant is what the key of a link holds. The names are short, for a code that is easy to scan.
type grant struct {
	Account  store.AccountID `json:"a"`
	ID       string          `json:"i"`
	Password string          `json:"p"`
	Issued   int64           `json:"t"`
}

// AddPhone has an app password made, once it is clear that it can be handed over. The link leads to host. store.ErrInvalid, store.ErrUnavailable.
func (s *Service) AddPhone(account store.AccountID, host string, add func() (id, password string, err error)) (Phone, error) {
	site := s.Describe()
	if err := s.canHandOver(site, host); err != nil {
		return Phone{}, err
	}
	user, err := s.Accounts.User(account)
	if err != nil {
		return Phone{}, err
	}
	g := grant{Account: account, Issued: s.Now().Unix()}
	if g.ID, g.Password, err = add(); err != nil {
		return Phone{}, err
	}
	key, err := s.key(g)
	if err != nil {
		return Phone{}, err
	}
	p := Phone{Link: "https://" + host + pagePath + "?key=" + key, LinkSeconds: int(linkTime.Seconds())}
	if p.LinkCode, err = qrCode(p.Link); err != nil {
		return Phone{}, err
	}
	user.Password = g.Password
	export, err := site.ThunderbirdMobile(user)
	if err == nil {
		p.ThunderbirdCode, err = qrCode(export)
	}
	return p, err
}

func (s *Service) canHandOver(site autoconfig.Description, host string) error {
	if !isHost(host) {
		return store.Errorf(store.ErrInvalid, "host must be the webmail host name, with an optional port")
	}
	if _, err := site.Best(); err != nil {
		return store.Errorf(store.ErrInvalid, "%w", err)
	}
	_, err := s.key(grant{}) // a node that has just joined cannot seal yet
	return err
}

func isHost(host string) bool {
	u, err := url.Parse("https://" + host)
	return err == nil && host != "" && u.Host == host && len(host) <= maxHostBytes
}

func (s *Service) key(g grant) (string, error) {
	raw, err := json.Marshal(g)
	if err == nil {
		raw, err = s.Sealer.Seal(sealName, raw)
	}
	return base64.RawURLEncoding.EncodeToString(raw), err
}

// redeem says errExpired of everything but a fresh key of this cluster whose password is still good.
func (s *Service) redeem(ctx context.Context, key string) (user autoconfig.User, err error) {
	raw, err := base64.RawURLEncoding.DecodeString(key)
	if err == nil {
		raw, err = s.Sealer.Open(sealName, raw)
	}
	if errors.Is(err, store.ErrUnavailable) {
		return user, err
	}
	var g grant
	if err != nil || json.Unmarshal(raw, &g) != nil || s.Now().Sub(time.Unix(g.Issued, 0)).Abs() > linkTime {
		return user, errExpired
	}
	switch good, err := s.Accounts.HasAppPassword(ctx, g.Account, g.ID); {
	case err != nil:
		return user, err
	case !good:
		return user, errExpired
	}
	if user, err = s.Accounts.User(g.Account); err == nil {
		user.Password = g.Password
	}
	return user, err
}
