package resource

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/quorumail/quorumail/internal/i18n"
)

// Field is a property of a resource. Name and Label are required.
type Field struct {
	Name    string       `json:"name"` // in JSON, and in the file of "apply"
	Label   i18n.Message `json:"label"`
	Hint    i18n.Message `json:"hint,omitzero"`
	Format  Format       `json:"format,omitempty"`
	Choices []Choice     `json:"choices,omitempty"` // the valid values; for a Scope, further ones
	Default string       `json:"default,omitempty"` // of a new object; a list is separated by commas
	Max     int          `json:"max,omitempty"`     // of a number, which is never negative, or the bytes of a File
	// Normalize validates one value and returns it as it is stored.
	Normalize func(string) (string, error) `json:"-"`

	Key      bool   `json:"key,omitempty"`      // it identifies the object
	Required bool   `json:"required,omitempty"` // for a new object; an argument of "add"
	AddOnly  bool   `json:"add_only,omitempty"` // Set does not take it
	Secret   bool   `json:"secret,omitempty"`   // never audited, listed or exported
	Detail   bool   `json:"detail,omitempty"`   // not a column of tables
	Status   bool   `json:"-"`                  // not configuration, so neither a flag nor in the file
	Clear    string `json:"-"`                  // of a File: the boolean of the request that removes it

	Flag  string `json:"-"` // default: Name with hyphens
	Usage string `json:"-"` // of the flag; default: Label, Choices, Default and Hint

	// Describe derives these from the Go types.
	Type     Type `json:"type"`
	ReadOnly bool `json:"read_only,omitempty"` // the request lacks it
	Kept     bool `json:"kept,omitempty"`      // a request without it leaves it as it is
}

// Choice is a value with its label.
type Choice struct {
	Value string       `json:"value"`
	Label i18n.Message `json:"label"`
}

// Option returns a Choice.
func Option(value string, label i18n.Message) Choice { return Choice{value, label} }

// Type is how a value is encoded.
type Type string

// The types.
const (
	Text   Type = "text"
	Bool   Type = "bool"
	Int    Type = "int"
	Uint64 Type = "uint64"
	List   Type = "list" // of texts, whose order has no meaning
	File   Type = "file" // as text, it is in Base64
	Time   Type = "time"
)

var types = map[reflect.Type]Type{
	reflect.TypeFor[string](): Text, reflect.TypeFor[bool](): Bool, reflect.TypeFor[int](): Int, reflect.TypeFor[uint64](): Uint64,
	reflect.TypeFor[[]string](): List, reflect.TypeFor[[]byte](): File, reflect.TypeFor[time.Time](): Time,
}

// Format is what a text means. "apply" checks that the domains and addresses will exist.
type Format string

// The formats.
const (
	Scope      Format = "scope"       // "site", a Domain or an Address
	Domain     Format = "domain"      // a primary domain of the site
	AnyDomain  Format = "any-domain"  // a Domain or an alias domain
	Address    Format = "address"     // of an account or a group
	AnyAddress Format = "any-address" // local or external
	NewAddress Format = "new-address" // the object's own
	Lines      Format = "lines"       // several lines, in which spaces matter
)

// DomainKey is the first field of a resource that belongs to a domain.
func DomainKey() Field {
	return Field{Name: "domain", Format: Domain, Label: i18n.New("resource.domain", "Domain")}
}

// ScopeKey is the first field of a policy for the site, a domain, a group or an account.
func ScopeKey(more ...Choice) Field {
	return Field{Name: "scope", Format: Scope, Label: i18n.New("resource.scope", "Applies to"),
		Choices: append([]Choice{{"site", i18n.New("resource.site", "All accounts")}}, more...)}
}

// AddressKey is the first field of a resource that has its own address.
func AddressKey() Field {
	return Field{Name: "address", Format: NewAddress, Label: i18n.New("resource.address", "Address")}
}

func (f *Field) bind(request, item reflect.Type) {
	t := fieldType(request, f.Name)
	if t == nil {
		t, f.ReadOnly = fieldType(item, f.Name), true
	}
	if t != nil && t.Kind() == reflect.Pointer {
		t, f.Kept = t.Elem(), true
	}
	if f.Type = types[t]; f.Type == "" {
		panic(fmt.Sprintf("resource: %s has no field %q of a supported type", item, f.Name))
	}
	f.Kept = f.Kept || f.Type == File
	f.Flag = cmp.Or(f.Flag, strings.ReplaceAll(f.Name, "_", "-"))
	f.Usage = cmp.Or(f.Usage, f.usage())
}

func (f Field) usage() string {
	text, hint := f.Label.Text, f.Hint.Text
	if strings.EqualFold(text, f.Flag) && hint != "" {
		text, hint = strings.TrimSuffix(hint, "."), ""
	}
	text = strings.ToLower(text[:1]) + text[1:]
	if len(f.Choices) > 0 {
		text += ": " + f.choiceList()
	}
	if f.Default != "" {
		text += " (initially " + f.Default + ")"
	}
	return strings.TrimRight(text+". "+hint, ". ")
}

func (f Field) choiceList() string {
	var values []string
	for _, c := range f.Choices {
		values = append(values, c.Value)
	}
	return strings.Join(values, ", ")
}

func fieldType(t reflect.Type, name string) reflect.Type {
	for _, f := range reflect.VisibleFields(t) {
		if tag, _, _ := strings.Cut(f.Tag.Get("json"), ","); tag == name {
			return f.Type
		}
	}
	return nil
}

// Offers reports whether a value is among the Choices.
func (f Field) Offers(value string) bool {
	return slices.ContainsFunc(f.Choices, func(c Choice) bool { return c.Value == value })
}

// Clean validates one value by Normalize, Max or Choices, and returns it as it is stored.
func (f Field) Clean(text string) (string, error) {
	switch {
	case f.Normalize != nil:
		return f.Normalize(text)
	case f.Type == Int || f.Type == Uint64:
		n, err := strconv.Atoi(text)
		if limit := cmp.Or(f.Max, 1<<31-1); err != nil || n < 0 || n > limit {
			return "", i18n.Errorf(nil, "resource.bad-number", "%.100q is not a whole number from 0 to %d", text, limit)
		}
		return strconv.Itoa(n), nil
	case len(f.Choices) == 0:
		return text, nil
	case f.Offers(strings.ToLower(text)):
		return strings.ToLower(text), nil
	}
	return "", i18n.Errorf(nil, "resource.bad-choice", "%.100q is not one of %s", text, f.choiceList())
}

// Defaults returns the value of a new object, as Get does.
func (f Field) Defaults() []string {
	if f.Type == List {
		return strings.FieldsFunc(f.Default, func(r rune) bool { return r == ',' })
	}
	return []string{cmp.Or(f.Default, f.Get(nil)[0])}
}

// Get returns the value in decoded JSON as text: the entries of a List, and otherwise one text.
func (f Field) Get(v Values) []string {
	switch value := v[f.Name]; f.Type {
	case List:
		return As[[]string](value)
	case Bool: // an answer may have a text instead, such as the reason for a pause
		return []string{strconv.FormatBool(value != nil && value != false && value != "")}
	case Int, Uint64:
		n, _ := value.(float64)
		return []string{strconv.FormatFloat(n, 'f', -1, 64)}
	default:
		return []string{As[string](value)}
	}
}

// Put is the reverse of Get. The texts must be valid for the field's type.
func (f Field) Put(v Values, texts ...string) {
	switch text := strings.Join(texts, ""); {
	case f.Type == List:
		v[f.Name] = append([]string{}, texts...) // null would keep the list
	case f.Type == Bool:
		v[f.Name] = text == "true"
	case f.Type == Int:
		v[f.Name], _ = strconv.Atoi(text)
	case f.Type == Uint64:
		v[f.Name], _ = strconv.ParseUint(text, 10, 64)
	case f.Clear != "" && text == "":
		v[f.Clear] = true
	default:
		v[f.Name] = text
	}
}
