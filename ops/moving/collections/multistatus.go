package collections

import (
	"encoding/xml"
	"fmt"
	"net/url"
	"strings"
)

const namespaces = `xmlns="DAV:" xmlns:C="urn:ietf:params:xml:ns:caldav" xmlns:A="urn:ietf:params:xml:ns:carddav" xmlns:I="http://apple.com/ns/ical/"`

func propfind(properties string) string {
	return "<propfind " + namespaces + "><prop>" + properties + "</prop></propfind>"
}

type multistatus struct {
	XMLName   xml.Name `xml:"DAV: multistatus"`
	Responses []struct {
		Href   string `xml:"href"`
		Status string `xml:"status"`
		// The properties of all propstat elements add up. Those that a resource lacks are empty.
		Properties properties `xml:"propstat>prop"`
	} `xml:"response"`
}

type hrefs struct {
	List []string `xml:"href"`
}

type properties struct {
	Type struct {
		Collection  *struct{} `xml:"collection"`
		Calendar    *struct{} `xml:"calendar"`
		AddressBook *struct{} `xml:"addressbook"`
		Shared      *struct{} `xml:"shared"` // Apple's mark of a calendar that somebody else owns
	} `xml:"resourcetype"`
	Principal    hrefs `xml:"current-user-principal"`
	Owner        hrefs `xml:"owner"`
	CalendarHome hrefs `xml:"calendar-home-set"`
	BookHome     hrefs `xml:"addressbook-home-set"`
	Inbox        hrefs `xml:"schedule-inbox-URL"`
	Default      hrefs `xml:"schedule-default-calendar-URL"`

	Name                string    `xml:"displayname"`
	Color               string    `xml:"calendar-color"`
	Order               string    `xml:"calendar-order"`
	CalendarDescription string    `xml:"calendar-description"`
	BookDescription     string    `xml:"addressbook-description"`
	TimeZone            string    `xml:"calendar-timezone"`
	Transparent         *struct{} `xml:"schedule-calendar-transp>transparent"`
	Components          []struct {
		Name string `xml:"name,attr"`
	} `xml:"supported-calendar-component-set>comp"`

	CalendarData string `xml:"calendar-data"`
	AddressData  string `xml:"address-data"`
}

// resource is one response of a multistatus.
type resource struct {
	properties
	url *url.URL
}

func (m *multistatus) resources(base *url.URL) (list []resource, err error) {
	for _, r := range m.Responses {
		if strings.Contains(r.Status, " 507") { // RFC 6578 §3.6
			return nil, fmt.Errorf("%s: %w: the server cut the list short", base.Redacted(), errNotDAV)
		}
		if u := resolve(base, r.Href); u != nil && (r.Status == "" || strings.Contains(r.Status, " 200")) {
			list = append(list, resource{r.Properties, u})
		}
	}
	return list, nil
}

// resolve returns nil for an empty href. Some servers do not escape a percent sign in a path.
func resolve(base *url.URL, href string) *url.URL {
	if href = strings.TrimSpace(href); href == "" {
		return nil
	}
	if u, err := base.Parse(href); err == nil {
		return u
	}
	return base.ResolveReference(&url.URL{Path: href})
}

func (r resource) urls(h hrefs) (list []*url.URL) {
	for _, href := range h.List {
		if u := resolve(r.url, href); u != nil {
			list = append(list, u)
		}
	}
	return list
}

// pathOf returns the path of a URL without escapes and without a final slash, for comparisons.
func pathOf(u *url.URL) string { return strings.TrimSuffix(u.Path, "/") }
