package dav

import (
	"cmp"
	"strings"

	"github.com/quorumail/quorumail/protocol/vcard"
)

// ReadCardFilter reads the filter of an addressbook-query (RFC 6352 §10.5).
func ReadCardFilter(query *Element) (f vcard.Filter, err error) {
	filter := query.Child(CardDAV.Name("filter"))
	if filter.size() > maxFilterElements {
		return f, errFilterTooLarge(CardDAV)
	}
	f.AllOf = filter.Attribute("test") == "allof"
	f.Props, err = readEach(filter.All(CardDAV.Name("prop-filter")), readCardPropFilter)
	return f, err
}

func readCardPropFilter(e *Element) (f vcard.PropFilter, err error) {
	var textsErr error
	f.Name, f.AllOf, f.IsNotDefined = nameOf(e), e.Attribute("test") == "allof", isNotDefined(e)
	f.Texts, textsErr = readEach(e.All(CardDAV.Name("text-match")), readTextMatch)
	f.Params, err = readEach(e.All(CardDAV.Name("param-filter")), readParamFilter)
	return f, cmp.Or(textsErr, err)
}

// AddressData says how a report wants each card (RFC 6352 §10.4).
type AddressData struct {
	Version string           // vcard.Version3, which is the default, or vcard.Version4
	Props   []vcard.Selected // none: all
}

// ReadAddressData reads the CARDDAV:address-data among the properties of a report.
func ReadAddressData(report *Element) (d AddressData, err error) {
	e := report.Child(WebDAV.Name("prop")).Child(CardDAV.Name("address-data"))
	d.Version = cmp.Or(e.Attribute("version"), vcard.Version3)
	if !strings.EqualFold(cmp.Or(e.Attribute("content-type"), "text/vcard"), "text/vcard") || d.Version != vcard.Version3 && d.Version != vcard.Version4 {
		return d, Forbidden(CardDAV.Name("supported-address-data"), "only vCard 3.0 and 4.0 are supported")
	} else if e.size() > MaxProperties {
		return d, errTooManyProperties()
	}
	for _, p := range e.All(CardDAV.Name("prop")) {
		d.Props = append(d.Props, vcard.Selected{Name: nameOf(p), NoValue: p.Attribute("novalue") == "yes"})
	}
	return d, nil
}
