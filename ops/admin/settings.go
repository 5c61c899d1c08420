package admin

import (
	"strings"

	"github.com/quorumail/quorumail/internal/i18n"
	"github.com/quorumail/quorumail/ops/config"
)

// SettingRequest names a cluster setting and, for "set", its new value. For "settings", an empty
// name means all settings. Names and values may be in either spelling.
type SettingRequest struct {
	Name  string `json:"name"`
	Value string `json:"value"`
	Reset bool   `json:"reset"` // back to the default
	Force bool   `json:"force"` // even if the scanners that the value names do not respond
}

// inStoredSpelling resolves the aliases in a SettingRequest, and returns any other request as it
// is. The client does this for older nodes, and the server before it checks or audits a call.
func inStoredSpelling(req any) any {
	switch r := req.(type) {
	case SettingRequest:
		return inStoredSpelling(&r)
	case *SettingRequest:
		stored := *r
		stored.Name, stored.Value = config.StoredSpelling(r.Name, r.Value)
		return &stored
	}
	return req
}

// Setting is a cluster setting with its current value.
type Setting struct {
	Name    string `json:"name"`
	Value   string `json:"value"`
	Default string `json:"default"`
	Set     bool   `json:"set"`   // an administrator chose the value
	Type    string `json:"type"`  // size, number, duration, text, ...
	Range   string `json:"range"` // for people, such as "64KiB to 1GiB"; "" if Doc says it
	Doc     string `json:"doc"`

	// The fields above in the standard spelling. Older nodes send none of the fields below.

	StandardName    string `json:"standard_name"`
	StandardValue   string `json:"standard_value"`
	StandardDefault string `json:"standard_default"`
	StandardType    string `json:"standard_type"`
	StandardRange   string `json:"standard_range"`

	Choices      *[]string     `json:"choices,omitempty"` // for the type "choice"; a pointer keeps Setting comparable
	DocMessage   *i18n.Message `json:"doc_message,omitempty"`
	RangeMessage *i18n.Message `json:"range_message,omitempty"`
}

// NewSetting describes a setting that has this stored value.
func NewSetting(s config.Setting, value string, set bool) Setting {
	out := Setting{Name: s.Name, Value: value, Default: s.Default, Set: set, Type: s.Type, Range: s.Range, Doc: s.Doc,
		StandardName: s.StandardName, StandardValue: s.StandardValue(value), StandardDefault: s.StandardValue(s.Default),
		StandardType: s.StandardType(), StandardRange: s.RangeMessage().Text, DocMessage: new(s.DocMessage())}
	if s.Range != "" {
		out.RangeMessage = new(s.RangeMessage())
	}
	if s.Type == "choice" {
		out.Choices = new(strings.Split(out.StandardRange, ", "))
	}
	return out
}
