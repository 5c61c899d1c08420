package contacts

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/quorumail/quorumail/protocol/jmap"
)

// shape tells whether a value is of a type of RFC 9553.
type shape func(any) bool

// cardShapes go as deep as programs rely on when they show a card: the types of its properties, and what their entries must have.
var cardShapes = map[string]shape{
	"@type": oneOf("Card"), "version": oneOf("1.0", "2.0"), "uid": isText, "kind": isText, "language": isText, "prodId": isText,
	"created": isTime, "updated": isTime, "name": hasComponents, "addresses": mapOf(hasComponents), "speakToAs": is[jmap.Object],
	"addressBookIds": mapOf(oneOf(true)), "members": mapOf(oneOf(true)), "keywords": mapOf(oneOf(true)),
	"emails": entries("address"), "phones": entries("number"), "notes": entries("note"), "nicknames": entries("name"), "titles": entries("name"),
	"preferredLanguages": entries("language"), "anniversaries": entries("kind"), "personalInfo": entries("kind", "value"), "media": entries("kind"),
	"calendars": entries("uri"), "schedulingAddresses": entries("uri"), "cryptoKeys": entries("uri"), "directories": entries("uri"), "links": entries("uri"),
	"organizations": entries(), "onlineServices": entries(), "relatedTo": entries(), "localizations": mapOf(is[jmap.Object]),
}

func checkShape(card jmap.Object) error {
	maps.DeleteFunc(card, func(_ string, value any) bool { return value == nil })
	var wrong []string
	for _, name := range slices.Sorted(maps.Keys(cardShapes)) {
		if required := name == "@type" || name == "version" || name == "uid"; (required || card[name] != nil) && !cardShapes[name](card[name]) {
			wrong = append(wrong, name)
		}
	}
	err := jmap.InvalidProperties(wrong, "invalid according to RFC 9553: "+strings.Join(wrong, ", "))
	if card["members"] != nil && card["kind"] != "group" { // RFC 9553 §2.1.6
		return jmap.JoinInvalid(err, jmap.InvalidProperty("members", `only a card of kind "group" can have members`))
	}
	return err
}

func is[T any](value any) bool {
	_, ok := value.(T)
	return ok
}

func isText(value any) bool { return text(value) != "" }

func isTime(value any) bool { return !moment(value).IsZero() && strings.HasSuffix(text(value), "Z") }

func oneOf(allowed ...any) shape {
	return func(value any) bool { return slices.Contains(allowed, value) }
}

func mapOf(each shape) shape {
	return func(value any) bool { return is[jmap.Object](value) && every(items(value), each) }
}

func entries(required ...string) shape { return mapOf(having(required...)) }

// having is an object with some strings, in which the usual optional ones are strings too.
func having(required ...string) shape {
	return func(value any) bool {
		o := object(value)
		return o != nil && every(required, func(name string) bool { return is[string](o[name]) }) &&
			every([]string{"name", "full", "label", "uri", "blobId"}, func(name string) bool { return o[name] == nil || is[string](o[name]) })
	}
}

func hasComponents(value any) bool {
	components := object(value)["components"]
	return having()(value) && (components == nil || is[[]any](components) && every(items(components), having("kind", "value")))
}

func every[T any](list []T, test func(T) bool) bool {
	return !slices.ContainsFunc(list, func(item T) bool { return !test(item) })
}

// text, object, moment and items read a value of JSON, and give nothing where it is of another type.
func text(value any) string {
	s, _ := value.(string)
	return s
}

func object(value any) jmap.Object {
	o, _ := value.(jmap.Object)
	return o
}

func moment(value any) time.Time {
	t, _ := time.Parse(time.RFC3339, text(value))
	return t
}

func items(listOrMap any) []any {
	list, _ := listOrMap.([]any)
	for _, key := range slices.Sorted(maps.Keys(object(listOrMap))) {
		list = append(list, object(listOrMap)[key])
	}
	return list
}
