package jmap

import (
	"errors"
	"fmt"
	"slices"
	"testing"
)

func TestJoinInvalid(t *testing.T) {
	name, role, forbidden := InvalidProperty("name", "too long"), InvalidProperty("role", "taken"), Refuse("forbidden", "no")
	if err := JoinInvalid(nil, InvalidProperties(nil, "unused")); err != nil {
		t.Errorf("without errors: %v", err)
	}
	if err := JoinInvalid(nil, forbidden, name); err != error(forbidden) {
		t.Errorf("after another error: %v", err)
	}
	e, _ := errors.AsType[*SetError](JoinInvalid(nil, name, forbidden, role, name))
	if !slices.Equal(e.Properties, []string{"name", "role"}) || e.Description != "too long; taken" {
		t.Errorf("joined: %+v", e)
	}
	var many []error
	for i := range 2 * MaxInvalidProperties {
		many = append(many, InvalidProperty(fmt.Sprint(i), "reason %d", i))
	}
	if e, _ := errors.AsType[*SetError](JoinInvalid(many...)); len(e.Properties) != MaxInvalidProperties || len(e.Description) > 200 {
		t.Errorf("%d properties: %s", len(e.Properties), e.Description)
	}
}
