package scim

import (
	"maps"
	"strings"

	"github.com/quorumail/quorumail/internal/plaintext"
	fields "github.com/quorumail/quorumail/ops/internal/people/profile"
)

// directoryFields returns the values that a user's attributes give to company signatures.
func directoryFields(doc object) map[string]string {
	name, _ := doc["name"].(object)
	job, _ := doc[enterpriseSchema].(object)
	address, phones := workElement(doc["addresses"]), doc["phoneNumbers"]
	values := map[string]string{
		"first_name": text(name, "givenName"),
		"last_name":  text(name, "familyName"),
		"title":      text(doc, "title"),
		"department": text(job, "department"),
		"company":    text(job, "organization"),
		"street":     text(address, "streetAddress"),
		"city":       text(address, "locality"),
		"phone":      text(workElement(phones), "value"),
		"mobile":     text(elementOfType(phones, "mobile"), "value"),
		"fax":        text(elementOfType(phones, "fax"), "value"),
	}
	for field, value := range values {
		values[field] = plaintext.Truncate(fields.Clean(value), fields.MaxValueBytes)
	}
	maps.DeleteFunc(values, func(_, value string) bool { return value == "" })
	return values
}

// workElement returns the element of type "work", or else one without a type.
func workElement(list any) object {
	if element := elementOfType(list, "work"); element != nil {
		return element
	}
	return elementOfType(list, "")
}

// elementOfType returns the first element of a multi-valued attribute that has a type, or nil.
func elementOfType(list any, want string) object {
	for _, element := range elements(list) {
		if o, _ := element.(object); strings.EqualFold(text(o, "type"), want) {
			return o
		}
	}
	return nil
}
