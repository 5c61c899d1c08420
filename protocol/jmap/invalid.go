package jmap

import (
	"cmp"
	"errors"
	"slices"
	"strings"
)

// MaxInvalidProperties bounds the properties that one invalidProperties error lists.
const MaxInvalidProperties = 1000

// maxReasons bounds the descriptions that JoinInvalid combines.
const maxReasons = 10

// InvalidProperties returns an invalidProperties error for properties that are invalid for the
// same reason, or nil if there are none.
func InvalidProperties(properties []string, reason string) error {
	if len(properties) == 0 {
		return nil
	}
	return &SetError{Type: "invalidProperties", Description: reason, Properties: properties[:min(len(properties), MaxInvalidProperties)]}
}

// JoinInvalid combines the results of checking one record. It returns the first error that is not
// nil. If that is an invalidProperties error, the result also lists the properties of all other
// invalidProperties errors (RFC 8620 §5.3).
func JoinInvalid(errs ...error) error {
	first := cmp.Or(errs...)
	if !IsInvalidProperties(first) {
		return first
	}
	var properties, reasons []string
	for _, err := range errs {
		e, ok := errors.AsType[*SetError](err)
		if !ok || !IsInvalidProperties(e) {
			continue
		}
		properties = append(properties, e.Properties...)
		if len(reasons) < maxReasons && !slices.Contains(reasons, e.Description) {
			reasons = append(reasons, e.Description)
		}
	}
	if properties == nil {
		return first
	}
	return InvalidProperties(once(properties), strings.Join(reasons, "; "))
}

// IsInvalidProperties reports whether err is a *SetError of the type invalidProperties.
func IsInvalidProperties(err error) bool {
	e, ok := errors.AsType[*SetError](err)
	return ok && e.Type == "invalidProperties"
}
