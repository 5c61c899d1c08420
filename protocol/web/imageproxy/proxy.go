package imageproxy

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/membudget"
	"github.com/quorumail/quorumail/protocol/web/public"
	"github.com/quorumail/quorumail/store"
)

// Proxy fetches images. It is safe for concurrent use.
type Proxy struct {
	client *http.Client
	shares *shares
}

// Why there is no image. The texts are for the client.
var (
	ErrBusy    = errors.New("image rate limit exceeded: try again later")
	ErrNoImage = errors.New("the remote server timed out, or did not return a supported image of at most 10 MiB")
)

const (
	maxImageBytes = 10 << 20
	maxURLBytes   = 8 << 10
	maxRedirects  = 5
	fetchTime     = 14 * time.Second // with the wait for a place
)

// imageTypes leave SVG out, which can hold scripts.
var imageTypes = []string{"image/png", "image/jpeg", "image/gif", "image/webp", "image/avif", "image/bmp", "image/x-icon"}

// New makes a Proxy.
func New(dialer public.Dialer) *Proxy {
	p := &Proxy{shares: newShares()}
	p.client = &http.Client{CheckRedirect: checkRedirect, Transport: &http.Transport{DialContext: dialer.DialContext, MaxResponseHeaderBytes: 64 << 10,
		TLSHandshakeTimeout: fetchTime, MaxIdleConns: fetchesAtOnce, MaxIdleConnsPerHost: fetchesPerAccount, IdleConnTimeout: 10 * time.Second}}
	return p
}

// Fetch gets an image and hands it to deliver, which keeps the account's place until it returns. public.ErrForbidden, ErrBusy, ErrNoImage.
// The image draws on the memory lease of ctx.
func (p *Proxy) Fetch(ctx context.Context, account store.AccountID, address string, deliver func(mediaType string, image []byte)) error {
	ctx, cancel := context.WithTimeout(ctx, fetchTime)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, address, nil)
	if err != nil || !plainURL(req.URL) {
		return public.ErrForbidden
	}
	req.Header.Set("User-Agent", "Mozilla/5.0 (compatible; Quorumail image proxy)")
	req.Header.Set("Accept", strings.Join(imageTypes, ","))
	return p.shares.inTurn(ctx, account, func() error {
		image, err := p.get(req)
		switch mediaType := typeOf(image); {
		case errors.Is(err, public.ErrForbidden):
			return public.ErrForbidden
		case errors.Is(err, membudget.ErrBusy):
			return ErrBusy
		case err != nil || !slices.Contains(imageTypes, mediaType):
			return ErrNoImage // the cause would tell of the network that the node is in
		default:
			deliver(mediaType, image)
			return nil
		}
	})
}

func (p *Proxy) get(req *http.Request) ([]byte, error) {
	res, err := p.client.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()
	if res.StatusCode != http.StatusOK || res.ContentLength > maxImageBytes {
		return nil, fmt.Errorf("%s with %d bytes", res.Status, res.ContentLength)
	}
	return membudget.From(req.Context()).ReadAll(http.MaxBytesReader(nil, res.Body, maxImageBytes))
}

func plainURL(u *url.URL) bool {
	return (u.Scheme == "http" || u.Scheme == "https") && u.Hostname() != "" && u.User == nil && len(u.String()) <= maxURLBytes
}

func checkRedirect(next *http.Request, before []*http.Request) error {
	next.Header.Del("Referer")
	if !plainURL(next.URL) {
		return public.ErrForbidden
	}
	if len(before) > maxRedirects {
		return ErrNoImage
	}
	return nil
}

// typeOf goes by the bytes: servers name wrong types, by mistake or not.
func typeOf(image []byte) string {
	if len(image) > 12 && (string(image[4:12]) == "ftypavif" || string(image[4:12]) == "ftypavis") {
		return "image/avif"
	}
	return http.DetectContentType(image)
}
