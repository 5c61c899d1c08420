package tier

import (
	"cmp"
	"net/url"
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/admin"
	"github.com/quorumail/quorumail/store"
)

const amazonEndpoint = "https://s3.amazonaws.com"

// resolveLocation returns a request's location as https://HOST/BUCKET/PREFIX, with an optional
// region parameter. The endpoint and the region may also be parameters of the location.
func resolveLocation(r admin.TierRequest) (string, error) {
	u, err := url.Parse(strings.TrimSpace(r.Location))
	if err != nil || u.Host == "" || u.User != nil {
		return "", errBadLocation()
	}
	query := u.Query()
	endpoint, region := cmp.Or(strings.TrimSpace(r.Endpoint), query.Get("endpoint")), cmp.Or(strings.TrimSpace(r.Region), query.Get("region"))
	query.Del("endpoint")
	query.Del("region")
	out := url.URL{Scheme: u.Scheme, Host: u.Host, Path: u.Path}
	switch {
	case len(query) > 0 || u.Fragment != "":
		return "", errBadLocation()
	case u.Scheme == "s3":
		if out, err = onEndpoint(endpoint, u); err != nil {
			return "", err
		}
	case u.Scheme != "https" && u.Scheme != "http" || endpoint != "":
		return "", errBadLocation()
	}
	if out.Path = "/" + strings.Trim(out.Path, "/"); out.Path == "/" {
		return "", errBadLocation()
	}
	if region != "" {
		out.RawQuery = url.Values{"region": {region}}.Encode()
	}
	return out.String(), nil
}

// onEndpoint places s3://BUCKET/PREFIX on a server.
func onEndpoint(endpoint string, location *url.URL) (url.URL, error) {
	// No default: guessing would send the access key's name to a provider that was never meant.
	if endpoint == "" || location.Port() != "" {
		return url.URL{}, i18n.Errorf(store.ErrInvalid, "tier.needs-endpoint",
			"s3:// is followed by the bucket, and the server is given separately: for example s3://mail/tier --endpoint https://s3.example.net (for Amazon S3: %s)", amazonEndpoint)
	}
	if !strings.Contains(endpoint, "://") {
		endpoint = "https://" + endpoint
	}
	e, err := url.Parse(endpoint)
	if err != nil || e.Scheme != "https" && e.Scheme != "http" || e.Host == "" || e.User != nil || strings.Trim(e.Path, "/") != "" {
		return url.URL{}, i18n.Errorf(store.ErrInvalid, "tier.bad-endpoint", "invalid endpoint: use https://HOST or http://HOST:PORT, without a path or credentials")
	}
	return url.URL{Scheme: e.Scheme, Host: e.Host, Path: location.Host + location.Path}, nil
}

func errBadLocation() error {
	return i18n.Errorf(store.ErrInvalid, "tier.bad-location",
		"invalid location: use s3://BUCKET/PREFIX with an endpoint, or https://HOST/BUCKET/PREFIX, without credentials in the URL")
}
