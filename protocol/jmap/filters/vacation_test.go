package filters

import (
	"testing"

	"github.com/quorumail/quorumail/protocol/jmap/jmaptest"
)

// RFC 8621 §8.
func TestVacationResponse(t *testing.T) {
	c := serve(jmaptest.New(t))
	update := func(patch string) jmaptest.Value {
		return c.Call("VacationResponse/set", `{"update": {"singleton": `+patch+`}}`)
	}
	first := c.Call("VacationResponse/get", `{"ids": ["singleton", "x"]}`).Is("notFound", `["x"]`).
		Is("list", `[{"id": "singleton", "isEnabled": false, "fromDate": null, "toDate": null, "subject": null, "textBody": null, "htmlBody": null}]`)
	const whole = `{"id": "singleton", "isEnabled": true, "fromDate": "2027-02-05T00:00:00Z", "toDate": "2027-02-15T00:00:00Z", "subject": "Nghỉ Tết",
		"textBody": "a\nb", "htmlBody": "<p>a"}`
	done := update(whole).Is("updated", `{"singleton": null}`)
	for _, bad := range [][2]string{{"toDate", `"2027-01-01T00:00:00Z"`}, {"toDate", `"9999-12-31T23:00:00-07:00"`}, {"fromDate", `"5/2/2027"`}, {"subject", `"a\nb"`},
		{"textBody", `"\u0000"`}, {"isEnabled", `1`}, {"id", `"x"`}, {"days", `1`}} {
		update(`{"`+bad[0]+`": `+bad[1]+`}`).Is("notUpdated/singleton/type", `"invalidProperties"`).Is("notUpdated/singleton/properties/0", `$1`, bad[0])
	}
	update(`{"days": 1, "isEnabled": "yes", "toDate": "2001-01-01T00:00:00Z", "subject": "a\nb", "textBody": "\u0001"}`).
		Is("notUpdated/singleton/properties", `["days", "isEnabled", "toDate", "subject", "textBody", "htmlBody"]`)
	update(`{"subject/x": 1}`).Is("notUpdated/singleton/type", `"invalidPatch"`)
	c.Call("VacationResponse/set", `{"create": {"k": {}}, "update": {"x": {}}, "destroy": ["singleton"]}`).
		Is("notCreated/k/type", `"singleton"`).Is("notUpdated/x/type", `"notFound"`).Is("notDestroyed/singleton/type", `"singleton"`)
	c.Fails("stateMismatch", "VacationResponse/set", `{"ifInState": $1, "update": {"singleton": {"isEnabled": false}}}`, first.At("state"))
	c.Call("VacationResponse/get", `{}`).Is("list/0", whole).Is("state", `$1`, done.At("newState"))
	update(`{"toDate": null}`)
	c.Call("VacationResponse/get", `{}`).Is("list/0/toDate", `null`).Is("list/0/subject", `"Nghỉ Tết"`)
	c.get().Is("list", `[]`)
}
