package filters

import (
	"errors"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/protocol/jmap"
	"github.com/quorumail/quorumail/protocol/jmap/jmapd"
	"github.com/quorumail/quorumail/protocol/sieve"
	"github.com/quorumail/quorumail/protocol/sieve/scripts"
)

// blamed says which properties an error is about.
var blamed = map[error][]string{scripts.ErrName: {"name"}, scripts.ErrDates: {"toDate"}, scripts.ErrSubject: {"subject"}, scripts.ErrBody: {"textBody", "htmlBody"}}

// setError is jmapd.AsSetError with the errors of RFC 9661 §2.4.
func setError(err error) *jmap.SetError {
	if mistake, ok := errors.AsType[*sieve.Error](err); ok {
		reasons := map[string]string{}
		for _, language := range i18n.Languages() {
			reasons[language] = mistake.Reason.In(language)
		}
		return &jmap.SetError{Type: "invalidSieve", Description: mistake.Error(), Line: mistake.Line, Reasons: reasons}
	}
	if errors.Is(err, scripts.ErrActive) {
		return jmap.Refuse("sieveIsActive", "%v", err)
	}
	for cause, properties := range blamed {
		if errors.Is(err, cause) {
			return &jmap.SetError{Type: "invalidProperties", Description: err.Error(), Properties: properties}
		}
	}
	return jmapd.AsSetError(err)
}

// asSetError converts an error that is about one record, and returns any other unchanged.
func asSetError(err error) error {
	if e := setError(err); e != nil {
		return e
	}
	return err
}

// noteRefusal enters an error that is about one record, and returns any other.
func noteRefusal(refused *map[string]*jmap.SetError, id string, err error) error {
	if e := setError(err); e != nil {
		jmap.Put(refused, id, e)
		return nil
	}
	return err
}
